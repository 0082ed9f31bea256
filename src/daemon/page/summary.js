// SPDX-License-Identifier: MIT
// Shows a group's service, shards and health.

// A list of terms: [term, fact, remark, class].
function showList(list, rows) {
	while (list.childNodes.length > rows.length) list.lastChild.remove();
	rows.forEach(([term, fact, remark = '', tone = ''], i) => {
		const row = list.childNodes[i] ??
			list.appendChild(make('div', {}, make('dt'), make('dd'), make('dd')));
		set(row, 'class', tone);
		[term, fact, remark].forEach((text, i) => write(row.childNodes[i], text));
	});
}

function showService({about: {service, verdict}}) {
	$('serving').hidden = !service;
	if (!service) return;
	showList($('service'), [[service.starting ? 'Starting on' : 'Runs on', service.node ? n(service.node) : 'no host',
		service.runners.filter(name => name !== 'serve').map(n).join(', '), service.node || verdict.state !== 'failed' ? '' : 'failed'],
	...service.resources.map(({kind, name, state}) => [kind, kind === 'vip' && service.addresses.join(', ') || n(name),
		`${state} on this host`, /stuck|absent|failing/.test(state) ? 'failed' : ''])]);
}

function showHistory({incidents}) {
	$('history').hidden = lacks('service');
	showList($('incidents'), incidents.length ? incidents.map(({began, summary, count}) =>
		[dated(began), quoted(summary), count > 1 ? `${count} times` : '']) : [['Incidents', 'none recorded']]);
}

function showShards({about: {shards}}) {
	$('sharing').hidden = !shards;
	if (!shards || showShards.last === shards) return;
	showShards.last = shards;
	showList($('shards'), [...new Set(shards.owners)].sort((a, b) => byName(a ?? '', b ?? '')).map(owner => {
		const names = shards.names.filter((name, i) => shards.owners[i] === owner);
		return [owner ? n(owner) : 'Vacant', `${names.length} of ${shards.names.length}`,
			names.slice(0, 32).map(n).join(', ') + (names.length > 32 ? ', …' : ''), owner ? '' : 'failed'];
	}));
}

function showFacts({about: {parameters: p, strict, voting, uses}}) {
	const names = role => strict.members.filter(member => member.role === role)
		.map(({name, here}) => n(name) + (here ? '' : ' (gone)')).join(', ') || 'none';
	const rows = strict ? [['Voters', names('voter'), `term ${strict.term}`], ['Observers', names('observer')],
		strict.waits_for && ['Not ready', quoted(strict.waits_for), '', 'alarm'],
		...strict.missing.map(one => ['Missing', n(one.name), `${one.address} ${one.reason}`, 'alarm'])] : [
		voting && ['Redundancy', voting.redundancy, voting.causes.map(({text, remedy}) => quoted(`${text}: ${remedy}`)).join('; '),
			{reduced: 'degraded', unsafe: 'failed'}[voting.redundancy]],
		voting?.witness && ['Witness', voting.witness],
		uses.turn && ['Parameters', `cycle ${p.cycle} s, gap ${p.gap} s, ring of ${p.nodes}`, `version ${p.version}, by ${n(p.by)}`]];
	showList($('facts'), rows.filter(Boolean));
}

// A row for the history's last change of the steady leader, planned or not.
function lastMove(term, {incidents}, isPlanned) {
	const move = incidents.find(({epoch, to, planned}) => epoch && to && planned === isPlanned);
	if (!move) return [term, 'none'];
	const outage = move.outage === null ? '' : `, ${span(move.outage)} later`;
	return [term, clock.show(Date.parse(move.began) / 1000 - clock.utc), `${n(move.to)} after ${n(move.from)}${outage}`];
}

function showHealth(group, now) {
	const {link, links} = agent, drops = Object.entries(group.about.drops ?? {});
	const seen = group.begun && now - group.begun;
	const vacant = group.vacant + (!group.leader && group.free ? now - group.free : 0);
	showList($('health'), [
		...(links?.[1] ? links : [link]).map(({up, url, reason}, i) =>
			[i ? `Link ${i + 1}` : 'Link', up ? 'up' : 'down', reason ? `${url}: ${quoted(reason)}` : url, up ? '' : 'alarm']),
		['Last acknowledgement', link.proven ? `${span(Math.max(agent.mono - link.proven, 0))} ago` : 'none needed',
			link.proven ? 'at the last poll' : ''],
		...lacks('service') ? [] : [lastMove('Last failover', group, false), lastMove('Last hand-over', group, true)],
		['Turn vacant', seen ? `${(100 * vacant / seen).toFixed(1)} %` : '–', seen ? `of the last ${span(seen)}` : '', 'of-turn'],
		['Messages dropped', drops.reduce((sum, [, count]) => sum + count, 0),
			drops.map(([reason, count]) => `${count} ${reason}`).join(', ')],
	]);
}
