import { pathOf } from '../../read.ts';
import { askNodes, nodeQuestion } from '../readings.ts';
import type { Judged, Scene, System } from '../system.ts';
import { killTroubles } from './kill-troubles.ts';
import { forgetShortages, type KillsMemory, seeKills } from './kills.ts';
import { reportOf } from './report.ts';
import { isFault } from './unit-state.ts';
import { unitTroubles } from './unit-troubles.ts';
import { forgetUnseen, seeUnits, seeUptimes, type UnitsMemory, unitAsks } from './units.ts';

/** What goes wrong inside containers: services that the config names, and processes killed for lack of memory. */

type ServicesMemory = UnitsMemory & KillsMemory;

const QUESTIONS = ['ctunits', 'oomkills'];

export const servicesSystem: System<ServicesMemory> = {
  system: 'services',
  title: 'Services',
  kinds: { bad: 'guest-service-failed', ok: 'guest-service-ok' },
  blank: { asked: {}, containers: {}, counted: {}, shortages: {}, mended: {} },
  asks: (memory, scene) => [...unitAsks(memory, scene), ...askNodes('oomkills', memory.counted, scene)],
  wants: (endpoint) =>
    pathOf(endpoint) === '/cluster/resources' || QUESTIONS.includes(nodeQuestion(endpoint)?.question ?? ''),
  see(memory, seen, scene) {
    const question = nodeQuestion(seen.endpoint)?.question;
    if (question === 'ctunits') seeUnits(memory, seen, scene);
    else if (question === 'oomkills') seeKills(memory, seen, scene);
    else if (seen.status === 200) seeUptimes(memory, seen);
  },
  judge,
};

function judge(memory: ServicesMemory, scene: Scene): Judged | undefined {
  const { mended } = memory;
  memory.mended = {};
  const ended = { ...forgetUnseen(memory, scene), ...forgetShortages(memory, scene), ...mended };
  const report = reportOf(memory, scene);
  if (!report && Object.keys(ended).length === 0) return undefined;
  const runs = (key: string) => {
    const [, vmid = '', name = ''] = key.split('/');
    const unit = memory.containers[vmid]?.units[name];
    return unit !== undefined && !isFault(unit.state);
  };
  return {
    ...(report ?? { state: 'none is monitored', seenAt: scene.at }),
    troubles: [...unitTroubles(memory, scene), ...killTroubles(memory, scene)],
    ended,
    isWell: (key) => key in mended || runs(key),
  };
}
