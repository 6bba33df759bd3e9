import type { GuestType } from '../cluster/guests.ts';
import type { PlanDangerCode } from '../plans/danger-codes.ts';
import type { CausedChange, ChangeOf, EquivalentAction, FactsOf, PlanChange } from './change.ts';
import type { ChangeEffects, EffectName } from './change-effects.ts';
import { disruptive, routine } from './guest-actions.ts';

/** Several operations bring these changes about, so their effects are stated here, once. */

export const WRITES_NO_CONFIG = 'it writes nothing below /etc/pve';

type PossibleEffects = ChangeEffects['may'];

const LOST_BACKUPS: readonly PlanDangerCode[] = ['deletes-backups', 'may-delete-backups'];
export const LOST_CHANGES: readonly PlanDangerCode[] = ['overwrites-target', 'deletes-lost-changes'];

export const WHEN_JOB_PRUNES: PossibleEffects = { deletes: LOST_BACKUPS };
export const WHEN_RESTORED: PossibleEffects = { ...WHEN_JOB_PRUNES, 'gives-access': ['access-returns'] };
/** A backup job may be bound to a node, each job prunes by its own rules, and the node may have other data of the guest. */
export const ON_ANOTHER_NODE: PossibleEffects = {
  deletes: [...LOST_BACKUPS, ...LOST_CHANGES],
  'ends-backups': ['backups-end'],
  'gives-access': ['access-returns'],
};
export const UNDER_OTHER_HA_RULES: PossibleEffects = {
  ...ON_ANOTHER_NODE,
  'ends-failover': ['ha-no-disks', 'ha-one-node'],
};
export const WITH_ANOTHER_DISK: PossibleEffects = {
  'ends-failover': ['disk-not-replicated', 'ha-without-disk', 'old-disk-stops-replication'],
  'ends-backups': ['not-backed-up'],
};
const WITH_HARMFUL_SETTING: PossibleEffects = { interrupts: ['starved', 'may-not-boot', 'other-dns'] };
export const WITH_OLDER_FILE: PossibleEffects = { 'gives-access': ['gives-access'] };
/** The bot cannot know what a script does, so it goes by the risk that the site has given it. */
export const AS_SCRIPT_IS_DECLARED: PossibleEffects = {
  interrupts: ['script-disruptive', 'script-destructive'],
  deletes: ['script-destructive'],
};

export function createChange(facts: FactsOf<'create'>, countsAs: readonly EquivalentAction[] = []): PlanChange {
  return { ...facts, kind: 'create', does: ['adds-size'], may: WHEN_RESTORED, countsAs };
}

export function startChange(facts: FactsOf<'start'>): PlanChange {
  return { ...facts, kind: 'start', does: [], may: { deletes: LOST_CHANGES }, countsAs: [routine('{guest}.start')] };
}

/** The verb of the command that stops a guest in each of these ways. */
const STOP_VERBS = { shutdown: 'shutdown', force: 'stop', reboot: 'reboot', 'with-node': 'shutdown' } as const;

export function stopChange(facts: FactsOf<'stop'>): PlanChange {
  return { ...facts, kind: 'stop', does: ['interrupts'], countsAs: [disruptive(`{guest}.${STOP_VERBS[facts.how]}`)] };
}

export function moveChange(facts: FactsOf<'move'>): ChangeOf<'move'> {
  const does: EffectName[] = facts.running ? ['interrupts'] : [];
  return { ...facts, kind: 'move', does, may: ON_ANOTHER_NODE, countsAs: [disruptive('{guest}.migrate')] };
}

/** A VM goes on running while it moves. */
export const isLiveMove = ({ kind }: PlanChange, type: GuestType | undefined): boolean =>
  kind === 'move' && type === 'qemu';

export function configureChange(facts: FactsOf<'configure'>, changesNetwork = false): PlanChange {
  const sets = (...keys: string[]) => keys.some((key) => key in facts.values);
  const resizes = sets('cores', 'sockets', 'memory', 'swap');
  const countsAs = resizes ? [routine('{guest}.resize')] : [];
  if (sets('hostname', 'name')) countsAs.push(routine('{guest}.rename'));
  const does: EffectName[] = resizes ? ['adds-size'] : [];
  if (changesNetwork) {
    does.push('interrupts');
    countsAs.push(disruptive('guest.set'));
  }
  return { ...facts, kind: 'configure', does, may: WITH_HARMFUL_SETTING, countsAs };
}

export function resizeDiskChange(facts: FactsOf<'resize-disk'>): PlanChange {
  return { ...facts, kind: 'resize-disk', does: ['adds-size'], countsAs: [routine('{guest}.resize')] };
}

/** Such a change is about failback, the load balancer or the group. A move that it causes is a change of its own. */
export const setsNoHaState = ({ how, state }: FactsOf<'ha'>): boolean => how === 'set' && state === undefined;

/** HA starts or stops a guest to bring it into the requested state, and recovers none that it ignores. */
export function haChange(facts: FactsOf<'ha'>): PlanChange {
  const { how, state } = facts;
  const does: EffectName[] = [];
  const countsAs: EquivalentAction[] = [disruptive(`ha.${how}`)];
  if (state === 'started') countsAs.push({ ...routine('{guest}.start'), unlessAlready: 'running' });
  if (state === 'stopped' || state === 'disabled') {
    does.push('interrupts');
    countsAs.push({ ...disruptive('{guest}.shutdown'), unlessAlready: 'stopped' });
  }
  if (how === 'remove' || (how === 'set' && state === 'ignored')) does.push('ends-failover');
  const skips = {
    ...(how !== 'add' && { lock: 'HA must be able to let go of a guest that is stuck' }),
    ...(setsNoHaState(facts) && { 'node-online': 'a failback must be stopped even before HA has taken the guest' }),
  };
  return { ...facts, kind: 'ha', does, may: UNDER_OTHER_HA_RULES, countsAs, skips };
}

export function accessChange(facts: FactsOf<'access'>): PlanChange {
  const skips = {
    quorum: WRITES_NO_CONFIG,
    lock: 'only files in the guest change, and access must end during a backup too',
    'node-online': 'what cannot be written into the guest now is queued',
  };
  if (facts.how === 'end')
    return { ...facts, kind: 'access', does: ['ends-access'], countsAs: [routine('ssh.revoke')], skips };
  return { ...facts, kind: 'access', does: ['gives-access'], countsAs: [disruptive('ssh.grant')], skips };
}

export function nooutChange(enable: boolean): PlanChange {
  return { kind: 'ceph-noout', enable, does: [], skips: { quorum: 'Ceph has a quorum of its own' } };
}

/** A stored step holds only the facts of what it causes. */
export function changeOfCause(cause: CausedChange): PlanChange {
  switch (cause.kind) {
    case 'start':
      return startChange(cause);
    case 'move':
      return moveChange(cause);
    case 'ha':
      return haChange(cause);
    case 'access':
      return accessChange(cause);
  }
}
