import { withImpliedHouseRules } from '../../../config/schema-house-rules.ts';
import type { ConfigDraft } from '../types.ts';
import { splitTypedList } from './evidence.ts';
import { usualSwapOf } from './propose-rules.ts';
import { ALL_HOUSE_RULES } from './questions.ts';
import { containerSettingsOf, typedFormOf } from './settings.ts';
import { HABITS, type SettledHabits, type SiteSurvey } from './types.ts';

/** Reads which values `house:` has, and adds the others. One that is written or implied gets no new proposal. */

export interface WrittenHabits {
  readonly written: SettledHabits;
  /** A person who wrote one setting and left its companion out has meant that too. Only a flag adds it. */
  readonly implied: SettledHabits;
}

type Block = Readonly<Record<string, unknown>>;

const houseOf = (cluster: string): readonly string[] => ['clusters', cluster, 'house'];

export function readWrittenHabits(draft: ConfigDraft, cluster: string): WrittenHabits {
  const ct = (draft.get([...houseOf(cluster), 'ct']) ?? {}) as Block;
  const given = HABITS.filter((habit) => ct[habit] !== undefined);
  const written: Record<string, string> = Object.fromEntries(given.map((habit) => [habit, typedFormOf(ct[habit])]));
  if (Object.keys(draft.get([...houseOf(cluster), 'rules']) ?? {}).length > 0)
    written['rules'] = typedFormOf(rulesChosenIn(draft, cluster));
  const implied: Record<string, string> = {};
  if (given.includes('gateway') && written['gateway'] !== 'none') implied['address'] = '10.1.0.{vmid}/24';
  if (given.includes('address') || implied['address']) {
    Object.assign(implied, { bridge: 'vmbr0', vlan: 'none', range: 'none', address6: 'none', nameserver: 'none' });
    if (written['address']?.startsWith('10.1.0.{')) implied['gateway'] = '10.1.0.1';
  }
  if (given.includes('bridge')) implied['vlan'] = 'none';
  if (given.includes('replicateTo')) implied['replicateSchedule'] = '*/5';
  return { written, implied };
}

function rulesChosenIn(draft: ConfigDraft, cluster: string): readonly string[] {
  const { rules = {} } = withImpliedHouseRules(draft.get(houseOf(cluster)) ?? {}) as { readonly rules?: Block };
  return ALL_HOUSE_RULES.filter((rule) => rules[rule] === true);
}

export function writeHabits(
  draft: ConfigDraft,
  cluster: string,
  site: SiteSurvey,
  habits: SettledHabits,
  switchedOff: readonly string[],
): void {
  const { written, implied } = readWrittenHabits(draft, cluster);
  const added = HABITS.filter((habit) => written[habit] === undefined && habits[habit] !== implied[habit]);
  const ct = { ...containerSettingsOf(Object.fromEntries(added.map((habit) => [habit, habits[habit]]))) };
  const chosen = splitTypedList(habits.rules);
  const hasSwap = draft.get([...houseOf(cluster), 'ct', 'swap']) !== undefined;
  if (added.includes('rules') && chosen.includes('swap') && !hasSwap) ct['swap'] = usualSwapOf(site);
  for (const [key, value] of Object.entries(ct)) draft.set([...houseOf(cluster), 'ct', key], value);
  if (!added.includes('rules')) return;
  // A rule that is left out is not checked while another is chosen. The block is there even if it is empty,
  // which records that the question was settled.
  const rules = ALL_HOUSE_RULES.filter((rule) => chosen.includes(rule) || switchedOff.includes(rule));
  draft.set([...houseOf(cluster), 'rules'], Object.fromEntries(rules.map((rule) => [rule, chosen.includes(rule)])));
}
