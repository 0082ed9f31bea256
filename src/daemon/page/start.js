// SPDX-License-Identifier: MIT
// Starts the page, for an agent or for a run of actor-sim.

function showRun(run) {
	const group = new Group(run.title, true);
	document.body.className = 'run';
	clock.fixed = run.end;
	group.about.parameters = run;
	run.events.forEach(event => group.take(event));
	write($('node'), run.title);
	write($('stream'), `${run.nodes} nodes, cycle ${run.cycle} s, gap ${run.gap} s, seed ${run.seed}`);
	$('main').hidden = false;
	$('election').open = true;
	chooseGroup(group);
	$('spans').lastChild.click();
}

if ($('run')) {
	showRun(JSON.parse($('run').textContent));
} else {
	keepReading();
	keepAsking();
	setInterval(refresh, 250);
	document.addEventListener('visibilitychange', pollSoon);
	document.addEventListener('resume', pollSoon);
	// A tab that the browser freezes keeps its last title.
	document.addEventListener('freeze', () => {
		agent.currentUntil = 0;
		refresh();
	});
}
