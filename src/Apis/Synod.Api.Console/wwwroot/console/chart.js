import uPlot from './vendor/uplot.js';
import { h, say } from './shared/dom.js';
import { clock, number } from './format.js';

const HEIGHT = 130;
const SECONDS_MIN = 20;

/** A live chart of one field of the points. The figure in its corner follows the pointer. */
export function chart({ title, field, unit, tone = '', digits = 2 }, signal) {
  const [box, figure] = [h('div', { class: `chart ${tone}`, role: 'img', 'aria-label': `Chart: ${title}` }), h('b')];
  // A canvas cannot use CSS variables, so the colours are read from the box for each drawing.
  const colour = name => () => getComputedStyle(box)[name];
  const axis = { stroke: colour('outlineColor'), font: '11px Inter, system-ui, sans-serif', ticks: { show: false } };
  const showFigure = ({ data, cursor }) => say(figure, `${number(data[1].at(cursor.idx ?? -1), digits)} ${unit}`);
  const plot = new uPlot({
    width: 250, height: HEIGHT, padding: [8, 24, 0, 0], legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } }, hooks: { setCursor: [showFigure] },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - SECONDS_MIN), max] },
      y: { range: (_, min, max) => [0, max * 1.15 || 1] },
    },
    axes: [
      { ...axis, size: 22, space: 80, grid: { show: false }, values: (_, times) => times.map(t => clock(t * 1000)) },
      { ...axis, size: 46, space: 26, grid: { stroke: colour('borderTopColor'), width: 1 } },
    ],
    series: [{}, {
      stroke: colour('color'), width: 2, spanGaps: true, points: { show: false },
      fill: () => colour('color')().replace(')', ', .13)'),
    }],
  }, [[], []], box);
  const sizes = new ResizeObserver(() => plot.setSize({ width: box.clientWidth, height: HEIGHT }));
  sizes.observe(box);
  signal.addEventListener('abort', () => {
    sizes.disconnect();
    plot.destroy();
  });
  return {
    element: h('section', { class: 'card stack' }, h('div', { class: 'row' }, h('h2', { class: 'grow' }, title), figure), box),
    show(points) {
      plot.setData([points.map(point => point.time), points.map(point => point[field])]);
      showFigure(plot);
    },
  };
}
