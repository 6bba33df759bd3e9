import type { Guest } from '../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { type FailureText, fail } from '../../src/core/failure.ts';
import { grantCommand, hasPrivilegeOnPath, type TokenPrivileges } from '../../src/core/pve/token-privileges.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { awaitLater } from '../../src/core/waiting/slices.ts';
import { attempt } from '../cluster/reading/attempt.ts';

/**
 * Checks a right of our token while planning. It throws no-privilege when the token lacks the right. It resolves to
 * undefined when the token has it, and to the reason when the rights cannot be read.
 */
type RightCheck = (
  context: Pick<PlanContext, 'everything'>,
  guest: Pick<Guest, 'vmid' | 'pool'>,
  what: string,
) => Promise<string | undefined>;

type Refusal = (rights: TokenPrivileges) => FailureText;

/** Proxmox VE 9 wants VM.Replicate on the guest, 8 wants Datastore.Allocate on exactly /storage. */
export const checkReplicationRight: RightCheck = async (context, { vmid, pool }, what) => {
  awaitLater(context.everything.permissions());
  const { major } = await context.everything.version();
  const refusal =
    (privilege: string, path: string): Refusal =>
    (rights) => ({
      what,
      why: `The bot's token lacks ${privilege} on ${path} (PVE ${major})`,
      next: cardText`an admin runs on a node: ${asCode(grantCommand('BasculeReplicate', privilege, path, rights, context.everything.tokenId))}`,
    });
  if (major >= 9) {
    const path = `/vms/${vmid}`;
    return requirePrivilege(context, 'VM.Replicate', path, pool, refusal('VM.Replicate', path));
  }
  const privilege = 'Datastore.Allocate';
  return requirePrivilege(context, privilege, '/storage', undefined, refusal(privilege, '/storage'));
};

/**
 * Proxmox lets everybody who may make snapshots roll back as well (VE 8 and 9). The bot wants the narrower privilege, by
 * which an admin says that rollbacks from chat are wanted at all.
 */
export const checkRollbackRight: RightCheck = async (context, { vmid, pool }, what) => {
  const privilege = 'VM.Snapshot.Rollback';
  const path = `/vms/${vmid}`;
  return requirePrivilege(context, privilege, path, pool, (rights) => ({
    what,
    why: `Rollbacks are off: the bot's token lacks ${privilege} on ${path}`,
    next: cardText`if they are wanted, an admin runs on a node: ${asCode(grantCommand('BasculeRollback', privilege, path, rights, context.everything.tokenId))}`,
  }));
};

/** A rollback forces the guest off, and must not find out only then that it cannot start it again. */
export const checkStartRight: RightCheck = (context, { vmid, pool }, what) =>
  requirePrivilege(context, 'VM.PowerMgmt', `/vms/${vmid}`, pool, () => ({
    what,
    why: `The guest could not be started afterwards: the bot's token lacks VM.PowerMgmt on /vms/${vmid}`,
    next: 'an admin runs bascule doctor, which says how to grant it; or leave it stopped: add start:no',
  }));

/** An update finds that out before it installs and empties a node, and not at its reboot. */
export async function checkRebootRights(
  context: Pick<PlanContext, 'everything'>,
  node: string,
  moving: readonly Pick<Guest, 'vmid' | 'pool'>[],
  what: string,
): Promise<void> {
  const refusal =
    (privilege: string, path: string): Refusal =>
    () => ({
      what,
      why: `The bot's token lacks ${privilege} on ${path}`,
      next: 'an admin runs bascule doctor, which says how to grant it; or install without a reboot: add reboot:no',
    });
  await requirePrivilege(context, 'Sys.PowerMgmt', `/nodes/${node}`, undefined, refusal('Sys.PowerMgmt', '/nodes'));
  for (const { vmid, pool } of moving)
    await requirePrivilege(context, 'VM.Migrate', `/vms/${vmid}`, pool, refusal('VM.Migrate', '/vms'));
}

/** A token that was made before there was `set` lacks the right for pools, and the refusal has the line that adds it. */
export async function requireRightToSet(
  context: Pick<PlanContext, 'everything'>,
  privilege: string,
  path: string,
  pool: string | undefined,
  what: string,
): Promise<void> {
  const role = `Bascule-${privilege.replaceAll('.', '')}`;
  await requirePrivilege(context, privilege, path, pool, (rights) => ({
    what,
    why: `The bot's token lacks ${privilege} on ${path}`,
    next: cardText`an admin runs on a node: ${asCode(grantCommand(role, privilege, path, rights, context.everything.tokenId))}`,
  }));
}

async function requirePrivilege(
  { everything }: Pick<PlanContext, 'everything'>,
  privilege: string,
  path: string,
  pool: string | undefined,
  refusal: Refusal,
): Promise<string | undefined> {
  const rights = await attempt(() => everything.permissions());
  if ('failed' in rights) return rights.failed;
  if (rights.value.size === 0) return 'the token cannot read its own rights';
  if (isGranted(rights.value, privilege, path, pool)) return undefined;
  return fail('no-privilege', refusal(rights.value));
}

/** Rights that cannot be read count as missing. */
export async function tokenHasPrivilege(
  { everything }: Pick<PlanContext, 'everything'>,
  privilege: string,
  path: string,
  pool?: string,
): Promise<boolean> {
  const rights = await attempt(() => everything.permissions());
  return 'value' in rights && isGranted(rights.value, privilege, path, pool);
}

/** A pool adds to the rights on its guests. */
function isGranted(
  rights: ReadonlyMap<string, ReadonlySet<string>>,
  privilege: string,
  path: string,
  pool: string | undefined,
): boolean {
  const poolRights = pool ? rights.get(`/pool/${pool}`) : undefined;
  return hasPrivilegeOnPath(rights, path, privilege) || Boolean(poolRights?.has(privilege));
}
