// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Sizes in pixels. Grafana divides a dashboard into 24 columns, and into rows of 38.
const (
	columnWidth, rowHeight = 60, 38
	headerHeight           = 44
	fontSize               = 12
	letterWidth            = 6.3 // on average, in this size
)

// Colours of Grafana's dark theme.
const (
	background, panelGround, border = "#111217", "#181b1f", "#2c2f36"
	bright, dim                     = "#ccccdc", "#8e93a1"
)

var (
	namedColors  = map[string]string{"green": "#56a64b", "red": "#e02f44", "orange": "#ff9830"}
	seriesColors = []string{"#73bf69", "#f2cc0c", "#8ab8ff", "#ff780a", "#f2495c", "#5794f2", "#b877d9", "#705da0"}
)

// picture is an SVG under construction.
type picture struct{ strings.Builder }

type box struct{ x, y, w, h float64 }

func (b box) shrink(left, top, right, bottom float64) box {
	return box{b.x + left, b.y + top, b.w - left - right, b.h - top - bottom}
}

func (p *picture) rectangle(b box, fill string, opacity float64) {
	fmt.Fprintf(p, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="%s" fill-opacity="%v"/>`+"\n", b.x, b.y, b.w, b.h, fill, opacity)
}

func (p *picture) line(x1, y1, x2, y2 float64) {
	fmt.Fprintf(p, `<path d="M%.1f %.1fL%.1f %.1f" stroke="%s"/>`+"\n", x1, y1, x2, y2, border)
}

// text writes from x on, or so that it ends there, or around it: anchor is start, end or middle.
func (p *picture) text(x, y float64, anchor string, size int, color, text string) {
	fmt.Fprintf(p, `<text x="%.1f" y="%.1f" text-anchor="%s" font-size="%d" fill="%s">%s</text>`+"\n", x, y, anchor, size, color, html.EscapeString(text))
}

// drawDashboard draws a dashboard in the arrangement and the colours of Grafana, as an SVG. With -pictures, it also writes
// the picture to a file.
func drawDashboard(t *testing.T, d dashboard, server querier, start, end time.Time) string {
	t.Helper()
	rows := 0
	for _, panel := range d.Panels {
		rows = max(rows, panel.GridPos.Y+panel.GridPos.H)
	}
	p := &picture{}
	width, height := 24*columnWidth, headerHeight+rows*rowHeight
	fmt.Fprintf(p, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="Inter,Helvetica,Arial,sans-serif">`+"\n", width, height)
	p.rectangle(box{0, 0, float64(width), float64(height)}, background, 1)
	p.text(12, 28, "start", 18, bright, d.Title)
	for _, panel := range d.Panels {
		g := panel.GridPos
		b := box{float64(g.X * columnWidth), float64(headerHeight + g.Y*rowHeight), float64(g.W * columnWidth), float64(g.H * rowHeight)}.shrink(4, 4, 4, 4)
		p.rectangle(b, panelGround, 1)
		p.text(b.x+10, b.y+20, "start", 14, bright, panel.Title)
		inner := b.shrink(10, 32, 10, 8)
		from := start
		if panel.Type != "timeseries" {
			from = end
		}
		series := panel.evaluate(t, server, from, end, end.Sub(start)/180)
		switch {
		case len(series) == 0:
			noValue := panel.FieldConfig.Defaults.NoValue
			if noValue == "" {
				noValue = "No data"
			}
			p.text(inner.x+inner.w/2, inner.y+inner.h/2, "middle", 16, dim, noValue)
		case panel.Type == "stat":
			p.drawStat(panel, inner, series)
		case panel.Type == "table":
			p.drawTable(t, panel, inner, series)
		case panel.Type == "timeseries":
			p.drawGraph(panel, inner, series, start, end)
		default:
			require.Fail(t, "cannot draw a panel of type "+panel.Type)
		}
	}
	p.WriteString("</svg>\n")
	if *pictures != "" {
		require.NoError(t, os.WriteFile(filepath.Join(*pictures, d.Title+".svg"), []byte(p.String()), 0o644))
	}
	return p.String()
}

func (p *picture) drawStat(panel panel, b box, series []namedSeries) {
	w := b.w / float64(len(series))
	for i, s := range series {
		value := strconv.FormatFloat(s.Floats[len(s.Floats)-1].F, 'f', -1, 64)
		color := dim
		for _, m := range panel.FieldConfig.Defaults.Mappings {
			if option, found := m.Options[value]; found {
				value, color = option.Text, namedColors[option.Color]
			}
		}
		tile := box{b.x + float64(i)*w, b.y, w, b.h}.shrink(2, 0, 2, 0)
		p.rectangle(tile, color, 1)
		p.text(tile.x+tile.w/2, tile.y+tile.h/2-12, "middle", 14, "white", s.name)
		p.text(tile.x+tile.w/2, tile.y+tile.h/2+24, "middle", 30, "white", value)
	}
}

func (p *picture) drawTable(t *testing.T, panel panel, b box, series []namedSeries) {
	t.Helper()
	options := panel.Transformations[0].Options
	columns := slices.SortedFunc(maps.Keys(options.IndexByName), func(a, b string) int { return options.IndexByName[a] - options.IndexByName[b] })
	columns = slices.DeleteFunc(columns, func(label string) bool {
		return !slices.ContainsFunc(series, func(s namedSeries) bool { return s.Metric.Has(label) })
	})
	for _, label := range columns {
		if by := panel.Options.SortBy; len(by) > 0 && by[0].DisplayName == options.RenameByName[label] {
			slices.SortStableFunc(series, func(a, b namedSeries) int { return strings.Compare(a.Metric.Get(label), b.Metric.Get(label)) })
		}
	}
	series = series[:min(len(series), int(b.h-20)/24)] // Grafana scrolls
	colors := map[string]string{}
	for _, override := range panel.FieldConfig.Overrides {
		for _, property := range override.Properties {
			var mappings []valueMapping
			if property.ID == "mappings" {
				require.NoError(t, json.Unmarshal(property.Value, &mappings))
			}
			for _, m := range mappings {
				for value, option := range m.Options {
					colors[override.Matcher.Options+value] = namedColors[option.Color]
				}
			}
		}
	}
	x := b.x
	for _, label := range columns {
		header, width := options.RenameByName[label], 0
		p.text(x, b.y+12, "start", fontSize, seriesColors[5], header)
		for i, s := range series {
			value := s.Metric.Get(label)
			color := colors[header+value]
			if color == "" {
				color = bright
			}
			p.text(x, b.y+float64(36+i*24), "start", fontSize, color, value)
			width = max(width, len(header), len(value))
		}
		x += float64(width)*letterWidth + 36
	}
	for i := range series {
		p.line(b.x, b.y+float64(20+i*24), b.x+b.w, b.y+float64(20+i*24))
	}
}

// drawGraph draws lines over time, with a legend below.
func (p *picture) drawGraph(panel panel, b box, series []namedSeries, start, end time.Time) {
	x, lines := b.x, 1.0
	type entry struct{ x, line float64 }
	entries := make([]entry, len(series))
	for i, s := range series {
		width := float64(len(s.name))*letterWidth + 30
		if x+width > b.x+b.w && x > b.x {
			x, lines = b.x, lines+1
		}
		entries[i] = entry{x, lines}
		x += width
	}
	plot := b.shrink(62, 0, 4, 22+lines*16)
	for i, s := range series {
		y := plot.y + plot.h + 18 + entries[i].line*16
		p.rectangle(box{entries[i].x, y - 5, 14, 3}, panel.colorOf(i, s.name), 1)
		p.text(entries[i].x+19, y, "start", fontSize, dim, s.name)
	}

	field := panel.FieldConfig.Defaults
	top := field.Custom.AxisSoftMax
	for _, s := range series {
		for _, point := range s.Floats {
			top = max(top, point.F)
		}
	}
	step := tickStep(top)
	if field.Decimals != nil {
		step = max(step, math.Pow10(-*field.Decimals))
	}
	top = math.Ceil(top/step-1e-9) * step
	if field.Max != nil {
		top = *field.Max
	}
	height := func(v float64) float64 { return plot.y + plot.h - min(max(v/top, 0), 1)*plot.h }
	for i, threshold := range field.Thresholds.Steps {
		low, high := 0.0, top
		if threshold.Value != nil {
			low = *threshold.Value
		}
		if i+1 < len(field.Thresholds.Steps) {
			high = *field.Thresholds.Steps[i+1].Value
		}
		if color := namedColors[threshold.Color]; color != "" && field.Custom.ThresholdsStyle.Mode == "area" && low < top {
			p.rectangle(box{plot.x, height(high), plot.w, height(low) - height(high)}, color, .15)
		}
	}
	for v := 0.0; v <= top*1.001; v += step {
		p.line(plot.x, height(v), plot.x+plot.w, height(v))
		p.text(plot.x-6, height(v)+4, "end", fontSize, dim, formatValue(field.Unit, v))
	}
	place := func(at time.Time) float64 { return plot.x + plot.w*at.Sub(start).Hours()/end.Sub(start).Hours() }
	for at := start; !at.After(end); at = at.Add(end.Sub(start) / 6) {
		p.text(min(place(at), plot.x+plot.w-14), plot.y+plot.h+16, "middle", fontSize, dim, at.Format("15:04"))
	}
	for i, s := range series {
		var path strings.Builder
		for j, point := range s.Floats {
			isEnd := j == 0 || j == len(s.Floats)-1
			if !isEnd && point.F == s.Floats[j-1].F && point.F == s.Floats[j+1].F {
				continue // on a level line
			}
			command := "L"
			if j == 0 {
				command = "M"
			}
			fmt.Fprintf(&path, "%s%.1f %.1f", command, place(time.UnixMilli(point.T)), height(point.F))
		}
		fmt.Fprintf(p, `<path d="%s" fill="none" stroke="%s" stroke-width="1.5"/>`+"\n", path.String(), panel.colorOf(i, s.name))
	}
}

// colorOf returns the colour of the i-th series of a graph.
func (p panel) colorOf(i int, name string) string {
	for _, override := range p.FieldConfig.Overrides {
		for _, property := range override.Properties {
			var color struct{ FixedColor string }
			if override.Matcher.Options == name && property.ID == "color" && json.Unmarshal(property.Value, &color) == nil {
				return namedColors[color.FixedColor]
			}
		}
	}
	return seriesColors[i%len(seriesColors)]
}

// tickStep returns the distance of at most six marks between 0 and top: 1, 2 or 5, times a power of ten.
func tickStep(top float64) float64 {
	if top <= 0 {
		return 1
	}
	power := math.Pow(10, math.Floor(math.Log10(top/5)))
	for _, factor := range []float64{1, 2, 5} {
		if top/(factor*power) <= 5 {
			return factor * power
		}
	}
	return 10 * power
}

// unitScales lists, for each unit of Grafana, from which value on it is shown with a factor and a suffix.
var unitScales = map[string][]struct {
	from, factor float64
	suffix       string
}{
	"":            {{0, 1, ""}},
	"short":       {{0, 1, ""}, {1e3, 1e-3, " K"}, {1e6, 1e-6, " Mil"}},
	"percentunit": {{0, 100, "%"}},
	"s":           {{0, 1, " s"}, {1e-9, 1e6, " µs"}, {1e-3, 1e3, " ms"}, {1, 1, " s"}, {60, 1. / 60, " min"}, {3600, 1. / 3600, " hours"}},
	"bytes":       {{0, 1, " B"}, {1 << 10, 1. / (1 << 10), " KiB"}, {1 << 20, 1. / (1 << 20), " MiB"}, {1 << 30, 1. / (1 << 30), " GiB"}},
}

func formatValue(unit string, v float64) string {
	scale := unitScales[unit][0]
	for _, s := range unitScales[unit] {
		if v >= s.from*(1-1e-9) {
			scale = s
		}
	}
	return strconv.FormatFloat(math.Round(v*scale.factor*100)/100, 'f', -1, 64) + scale.suffix
}
