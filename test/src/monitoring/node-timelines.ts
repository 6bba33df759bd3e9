import { T0, Timeline } from './timeline.ts';

/** Nodes that are lost, cut off, restarted or emptied, and what becomes of their guests, poll by poll. */

export function three(): Timeline {
  return new Timeline()
    .guest(101, 'proxy', 'ovh1', { target: 'ovh3' })
    .guest(103, 'robotoff', 'ovh2', { target: 'ovh3' })
    .guest(110, 'metabase', 'ovh2', { target: 'ovh3' })
    .guest(117, 'wiki', 'ovh2', { ha: false });
}

export function die(line: Timeline, node: string): void {
  line.node(node, { up: false, state: 'unknown' });
}

/** Without power from the first minute on; HA fences it then. */
export function lose(line: Timeline, fencedAt = 120): Timeline {
  line.until(60);
  die(line, 'ovh2');
  line.until(fencedAt);
  fence(line, 'ovh2');
  return line;
}

export function recover(line: Timeline, from: string, to: string): void {
  line.node(from, { state: 'unknown' });
  for (const sid of line.on(from)) {
    line.service(sid, { node: to, crm: 'started', state: 'starting' });
    for (const job of Object.values(line.jobs))
      if (job.guest === Number(sid.slice(3)) && job.target === to)
        Object.assign(job, { source: to, target: from, lastSync: 0 });
  }
}

export function run(line: Timeline, node: string): void {
  for (const sid of line.on(node)) line.service(sid, { crm: 'started', state: 'started' });
}

function fence(line: Timeline, node: string): void {
  line.node(node, { state: 'fence' });
  for (const sid of line.on(node)) line.service(sid, { crm: 'fence', state: 'fence' });
}

export function powerLoss(line: Timeline): Timeline {
  lose(line, 110);
  line.until(180);
  recover(line, 'ovh2', 'ovh3');
  line.until(190);
  run(line, 'ovh3');
  return line.until(300);
}

export function comesBack(): Timeline {
  const line = powerLoss(three());
  line.node('ovh2', { up: true, state: 'online' }).until(320);
  for (const sid of ['ct:103', 'ct:110']) line.service(sid, { crm: 'migrate', state: 'migrate' });
  line.until(340);
  for (const sid of ['ct:103', 'ct:110']) line.service(sid, { node: 'ovh2', crm: 'started', state: 'starting' });
  line.until(350);
  run(line, 'ovh2');
  return line.until(480);
}

export function masterLoss(): Timeline {
  const line = three();
  line.via = 'ovh2';
  line.until(60);
  line.node('ovh1', { up: false });
  line.until(180);
  line.master = 'ovh3';
  line.node('ovh1', { state: 'unknown' });
  line.until(240);
  recover(line, 'ovh1', 'ovh3');
  line.until(250);
  run(line, 'ovh3');
  return line.until(360);
}

export function partition(): Timeline {
  const line = three();
  line.via = 'ovh2';
  line.until(60);
  line.node('ovh1', { quorate: false });
  for (let t = 60; t < 120; t += 10) {
    line.poll('ovh1');
    line.until(t + 10);
  }
  line.node('ovh1', { up: false }).until(180);
  line.master = 'ovh2';
  line.node('ovh1', { state: 'unknown' });
  line.until(240);
  recover(line, 'ovh1', 'ovh3');
  line.until(250);
  run(line, 'ovh3');
  return line.until(360);
}

export function twoAtOnce(): Timeline {
  const line = new Timeline(['ovh1', 'ovh2', 'ovh3', 'ovh4', 'ovh5'])
    .guest(103, 'robotoff', 'ovh2', { target: 'ovh3' })
    .guest(104, 'wiki', 'ovh4', { target: 'ovh5' });
  line.until(60);
  die(line, 'ovh2');
  die(line, 'ovh4');
  line.until(120);
  fence(line, 'ovh2');
  fence(line, 'ovh4');
  line.until(190);
  recover(line, 'ovh2', 'ovh3');
  recover(line, 'ovh4', 'ovh5');
  line.until(200);
  run(line, 'ovh3');
  run(line, 'ovh5');
  return line.until(300);
}

export function powerOff(): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'shutdown' }).until(80);
  die(line, 'ovh2');
  line.until(150);
  recover(line, 'ovh2', 'ovh3');
  line.until(160);
  run(line, 'ovh3');
  return line.until(300);
}

export function reboot(): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'restart' });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'freeze', state: 'freeze' });
  line.until(80);
  die(line, 'ovh2');
  line.until(180);
  line.node('ovh2', { up: true, mode: 'active', state: 'online' });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'started', state: 'starting' });
  line.until(200);
  run(line, 'ovh2');
  return line.until(300);
}

export function rebootHangs(): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'restart' });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'freeze', state: 'freeze' });
  line.until(80);
  die(line, 'ovh2');
  return line.until(1080);
}

export function lrmUpgrade(): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'restart' });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'freeze', state: 'freeze' });
  line.until(80);
  line.node('ovh2', { mode: 'active' });
  run(line, 'ovh2');
  return line.until(200);
}

export function blip(): Timeline {
  const line = three().until(60);
  die(line, 'ovh2');
  line.until(100);
  line.node('ovh2', { up: true, state: 'online' });
  return line.until(300);
}

export function maintenance(policy: 'manual' | 'shutdown', line = three()): Timeline {
  line.until(60);
  line.node('ovh2', { mode: 'maintenance', state: 'maintenance', requested: policy === 'manual' });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'relocate', state: 'relocate' });
  line.until(80);
  for (const sid of line.on('ovh2'))
    line.service(sid, { node: 'ovh3', left: 'ovh2', crm: 'started', state: 'starting' });
  line.until(90);
  run(line, 'ovh3');
  line.until(100);
  if (policy === 'shutdown') line.node('ovh2', { up: false });
  line.until(240);
  line.node('ovh2', { up: true, mode: 'active', state: 'online', requested: false });
  for (const sid of ['ct:103', 'ct:110']) line.service(sid, { crm: 'relocate', state: 'relocate' });
  line.until(260);
  for (const sid of ['ct:103', 'ct:110']) line.service(sid, { node: 'ovh2', crm: 'started', state: 'starting' });
  line.until(270);
  run(line, 'ovh2');
  return line.until(400);
}

/** 103 has left for the maintenance, 110 has not, when the plug is pulled. */
export function diesInMaintenance(): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'maintenance', state: 'maintenance', requested: true });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'relocate', state: 'relocate' });
  line.until(80).service('ct:103', { node: 'ovh3', left: 'ovh2', crm: 'started', state: 'starting' });
  line.until(90).service('ct:103', { state: 'started' });
  line.until(120).node('ovh2', { up: false }).until(180);
  fence(line, 'ovh2');
  line.until(240);
  recover(line, 'ovh2', 'ovh3');
  line.until(250);
  run(line, 'ovh3');
  return line.until(360);
}

/** 110 cannot leave for the maintenance, and takes long to stop for the reboot. */
export function rebootsInMaintenance(): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'maintenance', state: 'maintenance', requested: true });
  line.service('ct:103', { crm: 'relocate', state: 'relocate' });
  line.until(80).service('ct:103', { node: 'ovh3', left: 'ovh2', crm: 'started', state: 'starting' });
  line.until(90).service('ct:103', { state: 'started' }).until(200);
  line.node('ovh2', { mode: 'restart' }).service('ct:110', { crm: 'freeze', state: 'freeze' }).until(300);
  line.node('ovh2', { up: false }).until(480);
  line.node('ovh2', { up: true, mode: 'maintenance' }).until(500);
  line.service('ct:110', { crm: 'started', state: 'starting' }).until(520).service('ct:110', { state: 'started' });
  line.until(580).node('ovh2', { mode: 'active', state: 'online', requested: false });
  return line.until(700);
}

/** The node is emptied, goes down in this mode, stays off for 20 minutes, and comes back in maintenance. */
export function staysOffInMaintenance(mode: 'restart' | 'shutdown'): Timeline {
  const line = three().until(60);
  line.node('ovh2', { mode: 'maintenance', state: 'maintenance', requested: true });
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'relocate', state: 'relocate' });
  line.until(80);
  for (const sid of line.on('ovh2'))
    line.service(sid, { node: 'ovh3', left: 'ovh2', crm: 'started', state: 'starting' });
  line.until(90);
  run(line, 'ovh3');
  line.until(200).node('ovh2', { mode }).until(220).node('ovh2', { up: false }).until(1420);
  return line.node('ovh2', { up: true, mode: 'maintenance' }).until(1520);
}

/** The guest that HA could not start is left stopped for good; later its old node dies again. */
export function diesAgain(): Timeline {
  const line = noReplica('error');
  line.node('ovh2', { up: true, state: 'online' }).until(420);
  Object.assign(line.jobs['103-0']!, { source: 'ovh3', target: 'ovh2', lastSync: line.at });
  line.service('ct:103', { crm: 'stopped', state: 'stopped', request: 'stopped', failed: [] });
  line.service('ct:110', { node: 'ovh2', crm: 'started', state: 'started' }).until(900);
  die(line, 'ovh2');
  line.until(960);
  fence(line, 'ovh2');
  return line.until(1020);
}

/**
 * HA keeps `fence` although the node is there again, and moves its guests when its lock has run out. Until then the
 * node replicates what it has: 103 is due, 110 is not.
 */
export function backWhileFenced(): Timeline {
  const line = three().until(60);
  line.jobs['110-0']!.every = 900;
  die(line, 'ovh2');
  line.until(120);
  fence(line, 'ovh2');
  line.until(150).node('ovh2', { up: true }).until(190);
  recover(line, 'ovh2', 'ovh3');
  line.until(200).node('ovh2', { state: 'online' });
  run(line, 'ovh3');
  return line.until(360);
}

export function noReplica(ends: 'error' | 'runs' | 'mended' | 'home'): Timeline {
  const line = three();
  if (ends === 'home') delete line.jobs['103-0'];
  lose(line);
  line.until(190);
  line.node('ovh2', { state: 'unknown' });
  line.service('ct:103', { node: 'ovh1', crm: 'started', state: 'starting' });
  line.service('ct:110', { node: 'ovh3', crm: 'started', state: 'starting' });
  line.until(200).service('ct:110', { state: 'started' }).until(220);
  line.service('ct:103', { crm: 'relocate', state: 'relocate', failed: ['ovh1'] }).until(240);
  line.service('ct:103', { node: 'ovh3', crm: 'started', state: 'starting' }).until(260);
  if (ends === 'runs') line.service('ct:103', { state: 'started', failed: [] });
  else line.service('ct:103', { crm: 'error', state: 'error' });
  line.until(360);
  if (ends === 'home') line.node('ovh2', { up: true, state: 'online' }).until(420);
  if (ends === 'mended' || ends === 'home') {
    line.service('ct:103', { crm: 'stopped', state: 'disabled', request: 'disabled', failed: [] }).until(480);
    if (ends === 'home') line.service('ct:103', { node: 'ovh2' }).until(540);
    line.service('ct:103', { crm: 'started', state: 'starting', request: 'started' }).until(560);
    line.service('ct:103', { state: 'started' }).until(700);
  }
  return line;
}

export function fencingHangs(): Timeline {
  return lose(three()).until(420);
}

export function nowhereToGo(): Timeline {
  const line = lose(three());
  line.until(190);
  line.node('ovh2', { state: 'unknown' });
  line.service('ct:103', { crm: 'recovery', state: 'recovery' });
  line.service('ct:110', { node: 'ovh3', crm: 'started', state: 'starting' });
  line.until(200).service('ct:110', { state: 'started' });
  return line.until(420);
}

/** ovh2 is missed by the others from the second minute on, and asked itself as well. */
export function cutOff(answers: boolean, until = 240): Timeline {
  const line = new Timeline().guest(117, 'wiki', 'ovh2', { ha: false }).until(60);
  line.node('ovh2', { quorate: false, state: 'unknown' });
  for (; line.at < T0 + until; line.until(line.at - T0 + 10)) {
    if (answers) line.see('ovh2', '/cluster/status', 200, line.status('ovh2'));
    else line.see('ovh2', '/cluster/status', 0, undefined, 'connect ETIMEDOUT');
  }
  return line;
}

/** There is no HA, and ovh1 is left without quorum. */
export function oneOfTwoDies(): Timeline {
  const line = new Timeline(['ovh1', 'ovh2']).guest(103, 'shop', 'ovh2', { ha: false, target: 'ovh1' });
  die(line.guest(117, 'wiki', 'ovh2', { ha: false }).until(60), 'ovh2');
  return line.node('ovh1', { quorate: false }).until(180);
}
