import type { PlanDangerCode } from '../plans/danger-codes.ts';

/** What a change can do to people's work. Policies read these names in `context.effects`. */
export const EFFECT_NAMES = [
  // A guest, one of its services or a node is away, for a while or for ever.
  'interrupts',
  // A disk, a snapshot, a backup, a replica or the last changes of a guest are gone afterwards.
  'deletes',
  // If its node fails, the guest no longer comes up on another one with current data.
  'ends-failover',
  // A guest or one of its disks is left out of backups.
  'ends-backups',
  'gives-access',
  // The cores, the memory or the disk space of a guest are set.
  'adds-size',
  // It saves data, or keeps data from being overwritten.
  'keeps-data',
  'ends-access',
] as const;

export type EffectName = (typeof EFFECT_NAMES)[number];

/** These checks look at every change that does not opt out. */
export type DefaultCheck = 'quorum' | 'lock' | 'node-online';

/** The definition of an operation states this for each of its changes. */
export interface ChangeEffects {
  /** The effects that follow from the call alone. */
  readonly does: readonly EffectName[];
  /** The effects that depend on the cluster, each with the codes of the dangers by which a check reports it. */
  readonly may?: Readonly<Partial<Record<EffectName, readonly PlanDangerCode[]>>>;
  /** The default checks that do not apply, each with the reason. */
  readonly skips?: Readonly<Partial<Record<DefaultCheck, string>>>;
}

export function confirmedEffects({ may }: ChangeEffects, riskCodes: readonly string[]): readonly EffectName[] {
  return EFFECT_NAMES.filter((effect) => may?.[effect]?.some((code) => riskCodes.includes(code)));
}

export function effectsOfChange(change: ChangeEffects, riskCodes: readonly string[]): readonly EffectName[] {
  return [...change.does, ...confirmedEffects(change, riskCodes)];
}
