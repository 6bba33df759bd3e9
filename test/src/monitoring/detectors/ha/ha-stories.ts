import { finalNews } from '../../../../../src/cli/replay.ts';
import type { News, Observation } from '../../../../../src/core/alerts/news.ts';
import {
  backWhileFenced,
  blip,
  comesBack,
  die,
  diesAgain,
  diesInMaintenance,
  fencingHangs,
  lose,
  lrmUpgrade,
  maintenance,
  masterLoss,
  noReplica,
  nowhereToGo,
  partition,
  powerLoss,
  powerOff,
  reboot,
  rebootHangs,
  rebootsInMaintenance,
  recover,
  run,
  three,
  twoAtOnce,
} from '../../node-timelines.ts';
import { T0, type Timeline, told } from '../../timeline.ts';

/** What can happen to a node or a guest, as timelines, and what is true of each. */

interface HaStory {
  readonly title: string;
  readonly timeline: Timeline;
  /** As `gist` prints it. */
  readonly truth: readonly string[];
}

const LOST = ['node-lost ovh2'];
const BOTH = ['ha-failover 103 ovh2→ovh3', 'ha-failover 110 ovh2→ovh3'];

function migrated(by: 'person' | 'unseen'): Timeline {
  const line = three().guest(201, 'win-ci', 'ovh2', { vm: true }).until(60);
  if (by === 'person') {
    line.task('hamigrate', 'ovh1', 103, 'alice@pve').task('hamigrate', 'ovh1', 201, 'alice@pve');
    line
      .service('ct:103', { crm: 'migrate', state: 'migrate' })
      .service('vm:201', { crm: 'migrate', state: 'migrate' });
    line.until(80);
  }
  line.service('ct:103', { node: 'ovh3', crm: 'started', state: 'starting' });
  line.service('vm:201', { node: 'ovh3', crm: 'started', state: 'started' }).until(90);
  run(line, 'ovh3');
  return line.until(300);
}

function stoppedService(): Timeline {
  const line = three();
  line.service('ct:110', { crm: 'stopped', state: 'stopped', request: 'stopped' });
  line.until(60);
  die(line, 'ovh2');
  line.until(110);
  line.node('ovh2', { state: 'fence' });
  line.service('ct:103', { crm: 'fence', state: 'fence' }).service('ct:110', { crm: 'fence', state: 'fence' });
  line.until(180);
  line.service('ct:103', { node: 'ovh3', crm: 'started', state: 'starting' });
  line.service('ct:110', { node: 'ovh3', crm: 'stopped', state: 'stopped' }).until(190);
  line.service('ct:103', { state: 'started' });
  return line.until(300);
}

function stoppedMoved(): Timeline {
  const line = three();
  line.service('ct:110', { crm: 'stopped', state: 'stopped', request: 'stopped' }).until(60);
  line.service('ct:110', { crm: 'migrate', state: 'migrate' }).until(80);
  line.service('ct:110', { node: 'ovh3', crm: 'stopped', state: 'stopped' });
  return line.until(200);
}

function thereAndBack(): Timeline {
  const line = three().until(60);
  for (const node of ['ovh3', 'ovh2', 'ovh3']) {
    line.service('ct:103', { crm: 'migrate', state: 'migrate' }).until(line.at - T0 + 20);
    line.service('ct:103', { node, crm: 'started', state: 'starting' }).until(line.at - T0 + 10);
    line.service('ct:103', { state: 'started' }).until(line.at - T0 + 60);
  }
  return line;
}

/** The replica is where it was recovered; it does not start there, and HA takes it on with its disks. */
function movedOn(): Timeline {
  const line = lose(three(), 110);
  line.until(180);
  recover(line, 'ovh2', 'ovh3');
  line.until(190).service('ct:110', { state: 'started' }).until(220);
  line.service('ct:103', { crm: 'relocate', state: 'relocate', failed: ['ovh3'] }).until(240);
  line.service('ct:103', { node: 'ovh1', crm: 'started', state: 'starting' }).until(250);
  line.service('ct:103', { state: 'started', failed: [] });
  return line.until(360);
}

/** Nothing of HA is on it, and only HA's own view is asked for. */
function idleNodeOff(): Timeline {
  const line = three().until(60);
  die(line, 'ovh3');
  line.until(480).node('ovh3', { up: true, state: 'online' }).until(600);
  const only = line.observations.filter(({ endpoint }) => endpoint === '/cluster/ha/status/current');
  line.observations.splice(0, line.observations.length, ...only);
  return line;
}

function startFails(): Timeline {
  const line = three().until(60);
  line.service('ct:103', { state: 'starting' }).until(90);
  line.service('ct:103', { crm: 'relocate', state: 'relocate', failed: ['ovh2'] }).until(120);
  line.service('ct:103', { node: 'ovh3', crm: 'started', state: 'starting' }).until(130);
  line.service('ct:103', { state: 'started', failed: [] });
  return line.until(240);
}

function disarmed(): Timeline {
  const line = three().until(60);
  line.armed = 'disarming';
  for (const sid of Object.keys(line.services)) line.service(sid, { crm: 'freeze', state: 'freeze' });
  line.until(80);
  line.armed = 'disarmed';
  for (const node of Object.keys(line.nodes)) line.node(node, { mode: 'disarm' });
  line.until(180);
  line.armed = 'armed';
  line.until(200);
  for (const node of Object.keys(line.nodes)) line.node(node, { mode: 'active' });
  for (const sid of Object.keys(line.services)) line.service(sid, { crm: 'started', state: 'started' });
  return line.until(300);
}

/** Every node is asked, in turn; the first that answers with quorum is not the first that said it had none. */
function quorumLostByAll(): Timeline {
  const line = three().until(60);
  for (const node of Object.keys(line.nodes)) line.node(node, { quorate: false });
  for (let t = 60; t < 180; t += 10) {
    line.poll('ovh2');
    line.poll('ovh3');
    line.until(t + 10);
  }
  for (const node of Object.keys(line.nodes)) line.node(node, { quorate: true });
  line.via = 'ovh3';
  return line.until(300);
}

function quorumLost(): Timeline {
  const line = three().until(60);
  for (const node of Object.keys(line.nodes)) line.node(node, { quorate: false });
  line.until(180);
  for (const node of Object.keys(line.nodes)) line.node(node, { quorate: true });
  return line.until(300);
}

function oldPve(): Timeline {
  const line = three();
  line.pve8 = true;
  return powerLoss(line);
}

const AWAY = ['node-back-from-maintenance ovh2', 'node-maintenance ovh2'];
const FAILED = 'ha-failover-failed 103 ovh2→ovh1';
const NEW_MASTER = (to: string) => `ha-master-changed ${to} ovh1→${to}`;

export const stories: readonly HaStory[] = [
  { title: 'a node loses power', timeline: powerLoss(three()), truth: [...BOTH, ...LOST] },
  { title: 'a node of PVE 8 loses power', timeline: oldPve(), truth: [...BOTH, ...LOST] },
  {
    title: 'a lost node comes back and its guests go home',
    timeline: comesBack(),
    truth: ['ha-failback 103 ovh3→ovh2', 'ha-failback 110 ovh3→ovh2', ...BOTH, 'node-back ovh2', ...LOST],
  },
  {
    title: 'the HA master loses power',
    timeline: masterLoss(),
    truth: ['ha-failover 101 ovh1→ovh3', NEW_MASTER('ovh3'), 'node-lost ovh1'],
  },
  {
    title: 'the HA master is cut off, and asked as well',
    timeline: partition(),
    truth: ['ha-failover 101 ovh1→ovh3', NEW_MASTER('ovh2'), 'node-lost ovh1'],
  },
  {
    title: 'two of five nodes lose power at once',
    timeline: twoAtOnce(),
    truth: ['ha-failover 103 ovh2→ovh3', 'ha-failover 104 ovh4→ovh5', 'node-lost ovh2', 'node-lost ovh4'],
  },
  { title: 'a node is powered off in order', timeline: powerOff(), truth: [...BOTH, 'node-shutdown ovh2'] },
  { title: 'a node reboots', timeline: reboot(), truth: ['node-reboot ovh2'] },
  {
    title: 'a node does not come back from its reboot',
    timeline: rebootHangs(),
    truth: [...LOST, 'node-reboot ovh2'],
  },
  { title: 'the HA packages are upgraded', timeline: lrmUpgrade(), truth: [] },
  { title: 'a node is away for 40 s', timeline: blip(), truth: ['node-unreachable-brief ovh2'] },
  { title: 'a node goes into maintenance and returns', timeline: maintenance('manual'), truth: AWAY },
  {
    title: 'a node whose clock is slow goes into maintenance and returns',
    timeline: maintenance('manual', three().node('ovh2', { skew: -200 })),
    truth: AWAY,
  },
  { title: 'a node is shut down with policy migrate and returns', timeline: maintenance('shutdown'), truth: AWAY },
  {
    title: 'a node loses power before its maintenance has emptied it',
    timeline: diesInMaintenance(),
    truth: ['ha-failover 110 ovh2→ovh3', ...LOST, 'node-maintenance ovh2'],
  },
  {
    title: 'a lost node is there again while HA still fences it',
    timeline: backWhileFenced(),
    // Its replication is due while it is back, and it does not say whether that has begun.
    truth: ['disk-in-doubt 103', ...BOTH, 'node-back ovh2', ...LOST],
  },
  {
    title: 'a node in maintenance reboots in order with a guest that could not leave',
    timeline: rebootsInMaintenance(),
    truth: AWAY,
  },
  {
    title: 'a node dies again after a guest of it was given up',
    timeline: diesAgain(),
    truth: ['ha-failback 110 ovh3→ovh2', 'ha-failover 110 ovh2→ovh3', FAILED, 'node-back ovh2', ...LOST, ...LOST],
  },
  {
    title: 'there is no replica where a guest is recovered',
    timeline: noReplica('error'),
    truth: ['ha-failover 110 ovh2→ovh3', FAILED, ...LOST],
  },
  {
    title: 'a person mends a failover that failed',
    timeline: noReplica('mended'),
    truth: [...BOTH, ...LOST],
  },
  {
    title: 'a guest whose failover failed is brought home',
    timeline: noReplica('home'),
    truth: ['ha-failover 103 ovh2→ovh1', 'ha-failover 110 ovh2→ovh3', 'node-back ovh2', ...LOST],
  },
  {
    title: 'the second node that is tried has the replica',
    timeline: noReplica('runs'),
    truth: [...BOTH, ...LOST],
  },
  {
    title: 'fencing hangs',
    timeline: fencingHangs(),
    truth: ['fencing-stalled ovh2', ...LOST],
  },
  {
    title: 'there is nowhere to go',
    timeline: nowhereToGo(),
    truth: ['ha-failover 110 ovh2→ovh3', ...LOST, 'recovery-stalled 103 ovh2→undefined'],
  },
  {
    title: 'somebody migrates a container and a VM',
    timeline: migrated('person'),
    truth: ['planned-migration 103 ovh2→ovh3', 'planned-migration 201 ovh2→ovh3'],
  },
  {
    title: 'a migration falls between two polls',
    timeline: migrated('unseen'),
    truth: ['planned-migration 103 ovh2→ovh3', 'planned-migration 201 ovh2→ovh3'],
  },
  {
    title: 'a container moves there, back, and there again',
    timeline: thereAndBack(),
    truth: ['planned-migration 103 ovh2→ovh3', 'planned-migration 103 ovh2→ovh3', 'planned-migration 103 ovh3→ovh2'],
  },
  { title: 'a stopped service is moved', timeline: stoppedMoved(), truth: ['planned-migration 110 ovh2→ovh3'] },
  {
    title: 'a guest does not start from its replica and is taken on',
    timeline: movedOn(),
    truth: ['ha-failover 103 ovh2→ovh1', 'ha-failover 110 ovh2→ovh3', ...LOST],
  },
  {
    title: 'a node without HA guests is off, as only HA tells',
    timeline: idleNodeOff(),
    truth: ['node-back ovh3', 'node-lost ovh3'],
  },
  {
    title: 'a stopped service was on the lost node',
    timeline: stoppedService(),
    truth: ['ha-failover 103 ovh2→ovh3', ...LOST],
  },
  {
    title: 'a service does not start and is tried elsewhere',
    timeline: startFails(),
    truth: ['service-relocated-after-start-failure 103 ovh2→ovh3'],
  },
  { title: 'HA is disarmed and armed again', timeline: disarmed(), truth: ['ha-armed', 'ha-disarmed'] },
  {
    title: 'the whole cluster loses quorum and gets it back',
    timeline: quorumLost(),
    truth: ['quorum-lost', 'quorum-restored'],
  },
  {
    title: 'every node says that quorum is lost, until it is back',
    timeline: quorumLostByAll(),
    truth: ['quorum-lost', 'quorum-restored'],
  },
];

export function story(title: string): { news: News[]; final: News[]; observations: readonly Observation[] } {
  const found = stories.find((one) => one.title === title);
  if (!found) throw new Error(`no story: ${title}`);
  const { observations } = found.timeline;
  const news = told(observations);
  return { news, final: finalNews(news), observations };
}
