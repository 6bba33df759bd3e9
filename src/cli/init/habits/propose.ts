import {
  proposeReplication,
  proposeReplicationSchedule,
  proposeStorage,
  proposeTemplate,
} from './propose-disks-and-template.ts';
import {
  proposeAddress,
  proposeAddress6,
  proposeBridge,
  proposeGateway,
  proposeGateway6,
  proposeNameserver,
  proposeRange,
  proposeVlan,
} from './propose-network.ts';
import { proposeRules } from './propose-rules.ts';
import {
  HABITS,
  type Habit,
  type HabitProposal,
  type HabitProposer,
  type SettledHabits,
  type SiteSurvey,
} from './types.ts';

const PROPOSERS: Readonly<Record<Habit, HabitProposer>> = {
  storage: proposeStorage,
  bridge: proposeBridge,
  vlan: proposeVlan,
  address: proposeAddress,
  range: proposeRange,
  gateway: proposeGateway,
  address6: proposeAddress6,
  gateway6: proposeGateway6,
  nameserver: proposeNameserver,
  template: proposeTemplate,
  replicateTo: proposeReplication,
  replicateSchedule: proposeReplicationSchedule,
  rules: proposeRules,
};

/** Proposes each habit that is not settled, as if those before it were taken. It asks nothing and writes nothing. */
export function proposeHabits(site: SiteSurvey, settled: SettledHabits = {}): ReadonlyMap<Habit, HabitProposal> {
  const proposals = new Map<Habit, HabitProposal>();
  let assumed = settled;
  for (const habit of HABITS) {
    const proposal = settled[habit] === undefined ? PROPOSERS[habit](site, assumed) : undefined;
    if (!proposal) continue;
    proposals.set(habit, proposal);
    assumed = { ...assumed, [habit]: proposal.value };
  }
  return proposals;
}
