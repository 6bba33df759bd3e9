import { pathOf } from '../../read.ts';
import { askNodes, nodeQuestion } from '../readings.ts';
import type { Judged, Scene, System } from '../system.ts';
import { killTroubles } from './kill-troubles.ts';
import { forgetShortages, type KillsMemory, seeKills } from './kills.ts';
import { reportOf } from './report.ts';
import { isFault } from './unit-state.ts';
import { unitTroubles } from './unit-troubles.ts';
import { forgetUnseen, seeUnits, seeUptimes, type UnitsMemory, unitAsks } from './units.ts';

/**
 * Monitors what goes wrong inside containers: services that the config names, and processes killed for lack of memory.
 */

type GuestServicesMemory = UnitsMemory & KillsMemory;

const QUESTIONS = ['ctunits', 'oomkills'];

export const servicesSystem: System<GuestServicesMemory> = {
  system: 'services',
  title: 'Services',
  kinds: { bad: 'guest-service-failed', ok: 'guest-service-ok' },
  initialMemory: { asked: {}, containers: {}, counted: {}, shortages: {}, mended: {} },
  queries: (memory, context) => [...unitAsks(memory, context), ...askNodes('oomkills', memory.counted, context)],
  readsEndpoint: (endpoint) =>
    pathOf(endpoint) === '/cluster/resources' || QUESTIONS.includes(nodeQuestion(endpoint)?.question ?? ''),
  record(memory, observation, context) {
    const question = nodeQuestion(observation.endpoint)?.question;
    if (question === 'ctunits') seeUnits(memory, observation, context);
    else if (question === 'oomkills') seeKills(memory, observation, context);
    else if (observation.status === 200) seeUptimes(memory, observation);
  },
  assess,
};

function assess(memory: GuestServicesMemory, context: Scene): Judged | undefined {
  const { mended: resolved } = memory;
  memory.mended = {};
  const ended = { ...forgetUnseen(memory, context), ...forgetShortages(memory, context), ...resolved };
  const report = reportOf(memory, context);
  if (!report && Object.keys(ended).length === 0) return undefined;
  const runs = (key: string) => {
    const [, vmid = '', name = ''] = key.split('/');
    const unit = memory.containers[vmid]?.units[name];
    return unit !== undefined && !isFault(unit.state);
  };
  return {
    ...(report ?? { state: 'none is monitored', seenAt: context.at }),
    troubles: [...unitTroubles(memory, context), ...killTroubles(memory, context)],
    ended,
    isHealthy: (key) => key in resolved || runs(key),
  };
}
