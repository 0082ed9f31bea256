// SPDX-License-Identifier: MIT
// Builds elements, and formats names and times. Foreign text is never used as markup.

// --- Building blocks ---

const $ = id => document.getElementById(id);

function build(element, attributes, children) {
	for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
	element.append(...children);
	return element;
}

const make = (name, attributes = {}, ...children) =>
	build(document.createElement(name), attributes, children);
const draw = (name, attributes = {}, ...children) =>
	build(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);

// Change the page only where it differs.
function set(element, name, value) {
	if (element.getAttribute(name) !== `${value}`) element.setAttribute(name, value);
}

function write(element, text) {
	if (element.textContent !== `${text}`) element.textContent = text;
}

// Shapes around 0, 0, so that colour is not the only cue.
const SHAPES = {
	turn: 'M-5 0a5 5 0 1 0 10 0a5 5 0 1 0-10 0z',
	there: 'M-5 0a5 5 0 1 0 10 0a5 5 0 1 0-10 0zM-4 0a4 4 0 1 1 8 0a4 4 0 1 1-8 0z',
	steady: 'M0-6 6 0 0 6-6 0z',
	come: 'M0-5 5 4-5 4z',
	left: 'M0 5 5-4-5-4z',
	lost: 'M-3-5 0-2 3-5 5-3 2 0 5 3 3 5 0 2-3 5-5 3-2 0-5-3z',
	away: 'M3-5a5.5 5.5 0 1 0 0 10a6.5 6.5 0 0 1 0-10z',
	unready: 'M-5-1H5V1H-5z',
	disabled: 'M-4-4H4V4H-4z',
	deaf: 'M-6 3a6 6 0 0 1 12 0z',
	clash: 'M-5-4V4L5-4V4z',
	note: 'M-2 0a2 2 0 1 0 4 0a2 2 0 1 0-4 0z',
};

const shape = (name, tone = '') => draw('svg', {viewBox: '-7 -7 14 14', 'aria-hidden': true, class: tone},
	draw('path', {class: 'shape', d: SHAPES[name]}));

// Isolates a name, which may be right-to-left.
const n = name => `\u2068${name}\u2069`;
// The agent's sentences mark commands and settings with backticks, as on a terminal.
const quoted = text => `${text}`.replace(/`([^`]+)`/g, '“$1”');
const sentence = text => quoted(text).replace(/^(?!\w+:\/)./, first => first.toUpperCase());
const cut = (text, most) => [...text].length > most ? [...text].slice(0, most - 1).join('') + '…' : text;
const byName = (a, b) => a.localeCompare(b, 'en', {numeric: true});

function span(s) {
	return s < 1 ? `${s.toFixed(2)} s` : s < 10 ? `${s.toFixed(1)} s` : s < 100 ? `${Math.round(s)} s`
		: s < 6000 ? `${Math.round(s / 60)} min` : s < 172800 ? `${Math.round(s / 3600)} h`
		: `${Math.round(s / 86400)} days`;
}

// --- The agent's clock ---

// A time in the browser's zone, as YYYY-MM-DD HH:MM:SS.
function dated(time) {
	const date = new Date(time);
	return new Date(date - date.getTimezoneOffset() * 60000).toISOString().slice(0, 19).replace('T', ' ');
}

// Seconds of CLOCK_BOOTTIME, as events have them; the browser's clock may be wrong.
const clock = {
	offset: 0, utc: 0, fixed: 0,
	now() { return this.fixed || performance.now() / 1000 + this.offset; },
	set(mono, time) {
		const utc = Date.parse(time) / 1000 - mono;
		this.offset = mono - performance.now() / 1000;
		if (Math.abs(utc - this.utc) > .1) this.utc = utc; // ignore jitter, to keep the text stable
	},
	// The time of day, with the date unless it is today.
	show(mono, end = 19) {
		if (this.fixed) return `${+mono.toFixed(2)} s`;
		const [day, today] = [mono, this.now()].map(at => dated((at + this.utc) * 1000));
		return day.slice(day.slice(0, 10) === today.slice(0, 10) ? 11 : 5, end);
	},
};
