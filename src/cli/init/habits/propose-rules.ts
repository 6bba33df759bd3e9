import { checkGuestAgainstRules, DEFAULT_SWAP_MIB } from '../../../../handlers/rules/breaches/of-guest.ts';
import { withImpliedHouseRules } from '../../../config/schema-house-rules.ts';
import { type Defaults, GUEST_RULES, type GuestRule } from '../../../core/site/house-rules.ts';
import { countOf } from '../../../core/text/format.ts';
import { rankByCount } from './evidence.ts';
import { parseContainerHabits } from './settings.ts';
import type { HabitProposer, SiteSurvey } from './types.ts';

/** Returns the swap of most containers, in MiB. */
export function usualSwapOf({ guests }: SiteSurvey): number {
  const containers = guests.filter(({ type }) => type === 'lxc');
  const [usual] = rankByCount(containers.map(({ swap = DEFAULT_SWAP_MIB }) => String(swap)));
  return Number(usual?.value ?? DEFAULT_SWAP_MIB);
}

/** Proposes the rules that every guest follows, and those that the config would imply. It counts as `rules check` does. */
export const proposeRules: HabitProposer = (site, settled) => {
  const { guests } = site;
  const parsed = parseContainerHabits(settled);
  if (guests.length === 0 || !parsed.success) return { value: 'none', evidence: 'no guest to go by' };
  const ct = { ...parsed.data.ct, swap: usualSwapOf(site) };
  const hasContainers = guests.some(({ type }) => type === 'lxc');
  // A rule that no guest can break here is followed by nobody's choice.
  const isMeant: Record<GuestRule, boolean> = {
    onboot: guests.some(({ onboot }) => onboot),
    protection: true,
    swap: site.members.length > 1 && ct.swap !== DEFAULT_SWAP_MIB,
    address: hasContainers && settled.address?.includes('{vmid}') === true,
    replication: ct.replicateTo.length > 0,
    backup: site.backups !== undefined,
    snapshots: false,
  };
  const today = new Date().toISOString().slice(0, 10);
  const countFollowing = (rules: Defaults['rules']) =>
    guests.filter((guest) => checkGuestAgainstRules(guest, { ct, rules }, site, today).breaches.length === 0).length;
  const followed = GUEST_RULES.filter((rule) => isMeant[rule] && countFollowing({ [rule]: true }) === guests.length);
  const written = { ct: { address: settled.address }, rules: Object.fromEntries(followed.map((rule) => [rule, true])) };
  const { rules } = withImpliedHouseRules(written) as Pick<Defaults, 'rules'>;
  const value = GUEST_RULES.filter((rule) => rules[rule]).join(', ');
  if (value === '') return { value: 'none', evidence: 'no rule that all guests follow' };
  return { value, evidence: `followed by ${countFollowing(rules)} of ${countOf(guests.length, 'guest')}` };
};
