// SPDX-License-Identifier: MIT
// Draws who has led, and when.

const ROW = 28, AXIS = 26, EDGE = 28, ITEMS_MAX = 2000;
// The top and the height of each kind of bar. Only a simulation is mainly about the turn.
const BARS = {gap: [0, 1], blind: [0, 1],
	...$('run') ? {turn: [7, 11], steady: [20, 3]} : {steady: [4, 16], turn: [22, 3]}};
const STEPS = [1, 2, 5, 10, 20, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 86400];

// Lanes of bars and marks, scrolled as one group of elements.
class Timeline {
	lanes = new Map();
	items = [];
	running = new Set(); // items that have not ended
	wanted = 600; // window length in seconds; 0: everything
	end = null; // the window's end; null: now
	heads = draw('g');
	below = draw('g');
	rows = draw('g');
	ticks = draw('g');
	moving = draw('g', {}, this.ticks, this.below, this.rows);
	pane = draw('svg', {}, this.moving);
	svg = draw('svg', {class: 'timeline', role: 'img', tabindex: 0}, this.heads, this.pane);

	lane(name) {
		let lane = this.lanes.get(name);
		if (!lane) {
			lane = {hasLed: 0, row: draw('g'), head: draw('g', {}, draw('line', {x2: '100%'}),
				draw('text', {class: 'name', y: 17}, cut(name, 18)))};
			this.lanes.set(name, lane);
			this.rows.append(lane.row);
			this.heads.append(lane.head);
			this.isArranged = false;
		}
		return lane;
	}

	// Drops the empty lanes of absent nodes.
	clean(members) {
		for (const [name, {row, head}] of this.lanes) {
			if (members.has(name) || row.firstChild) continue;
			row.remove();
			head.remove();
			this.lanes.delete(name);
			this.isArranged = false;
		}
	}

	// Adds a bar, or a mark where there is a shape. A null `name` spans all lanes.
	add(kind, name, from, to, event, form) {
		const item = {kind, name, from, to, element: form
			? draw('path', {class: `shape ${form} ${roleOf(event)}`.trim(), d: SHAPES[form]})
			: draw('rect', {class: kind, y: BARS[kind][0], height: BARS[kind][1], rx: name ? 2 : 0})};
		if (event) {
			item.element.said = event;
			item.element.setAttribute('data-said', '');
		}
		(name === null ? this.below : this.lane(name).row).append(item.element);
		if (kind === 'turn' && !this.lane(name).hasLed) {
			this.lane(name).hasLed = 1;
			this.isArranged = false;
		}
		this.items.push(item);
		this.running.add(item);
		if (this.items.length > ITEMS_MAX && !clock.fixed) this.forget();
		return item;
	}

	// Forgets the oldest item that has ended.
	forget() {
		const [item] = this.items.splice(this.items.findIndex(({to}) => to < Infinity), 1);
		item.element.remove();
		this.running.delete(item);
	}

	place(item, now) {
		const x = (item.from - this.origin) * this.scale;
		if (item.kind === 'mark') {
			set(item.element, 'transform', `translate(${x.toFixed(1)} 12.5)`);
		} else {
			set(item.element, 'x', x.toFixed(1));
			set(item.element, 'width',
				Math.max((Math.min(item.to, now) - item.from) * this.scale, 1.5).toFixed(1));
		}
	}

	// Rescales after a change of span or width. The window barely exceeds the data.
	stretch(now) {
		const first = this.items.length ? this.items[0].from : now;
		this.span = Math.min(this.wanted || Infinity, clock.fixed ? (now - first) * 1.02 : Math.max((now - first) * 1.5, 30));
		const longest = Math.max(...[...this.lanes.keys()].map(name => Math.min(name.length, 18)));
		this.head = Math.min(8 * longest + 24, this.width / 3);
		this.scale = Math.max(this.width - this.head - EDGE, 50) / this.span;
		this.origin = first;
		this.first = first - 8 / this.scale; // leave space for a mark
		set(this.pane, 'x', this.head);
		for (const item of this.items) this.place(item, now);
		this.tick = '';
	}

	// Sorts the lanes, former leaders first.
	arrange() {
		const lanes = [...this.lanes].sort(([a, {hasLed}], [b, other]) =>
			other.hasLed - hasLed || byName(a, b));
		lanes.forEach(([, {head, row}], i) => {
			set(head, 'transform', `translate(0 ${AXIS + i * ROW})`);
			set(row, 'transform', `translate(0 ${AXIS + i * ROW})`);
		});
		this.height = AXIS + lanes.length * ROW;
		set(this.below, 'transform', `translate(0 ${AXIS}) scale(1 ${this.height - AXIS})`);
		set(this.svg, 'height', this.height + 1);
		this.isArranged = true;
		this.width = 0; // forces a new layout
	}

	rule(left) {
		const step = STEPS.find(step => step * this.scale > 76) ?? 86400;
		const {utc} = clock;
		const first = Math.ceil((left + 26 / this.scale + utc) / step); // leave space for its text
		const last = Math.floor((left + this.span + utc) / step), tick = `${first} ${last} ${step}`;
		if (this.tick === tick) return;
		this.tick = tick;
		this.ticks.replaceChildren();
		for (let i = first; i <= last; i++) {
			const x = ((i * step - utc - this.origin) * this.scale).toFixed(1);
			this.ticks.append(draw('line', {x1: x, x2: x, y1: AXIS - 5, y2: this.height}),
				draw('text', {x, y: AXIS - 10, 'text-anchor': 'middle'},
					clock.show(i * step - utc, step < 60 ? 19 : 16)));
		}
	}

	show(now, width) {
		if (!this.isArranged) this.arrange();
		const isLong = this.span !== this.wanted && now - this.items[0]?.from > this.span;
		if (width !== this.width || isLong || (now - this.origin) * this.scale > 1e6) {
			this.width = width;
			this.stretch(now);
		}
		for (const item of this.running) {
			this.place(item, now);
			if (item.to <= now) this.running.delete(item);
		}
		const left = this.end === null ? Math.max(now - this.span, this.first) : this.end - this.span;
		set(this.moving, 'transform', `translate(${((this.origin - left) * this.scale).toFixed(1)})`);
		this.rule(left);
		set(this.svg, 'aria-label', `Who led, from ${clock.show(left, 16)} to ` +
			`${clock.show(left + this.span, 16)}; the list below says it in words`);
	}

	// Moves the window. At the right edge it follows the clock.
	pan(seconds) {
		const end = (this.end ?? clock.now()) + seconds;
		this.end = end >= clock.now() ? null : Math.max(end, this.items[0]?.from ?? end);
	}

	choose(wanted) {
		this.wanted = wanted;
		this.end = null;
		this.width = 0;
	}
}
