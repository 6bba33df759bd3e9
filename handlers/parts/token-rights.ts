import type { Guest } from '../../src/core/cluster.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { type FailureText, fail } from '../../src/core/failure.ts';
import { grantedTo, hasRight } from '../../src/core/pve/rights.ts';
import { begun } from '../../src/core/slices.ts';
import { attempt } from './guests.ts';

/**
 * Rights of our token that a plan looks at beforehand. Throws no-privilege where it lacks one; resolves undefined when it
 * has it, and the reason when that cannot be read.
 */
type May = (
  context: Pick<PlanContext, 'everything'>,
  guest: Pick<Guest, 'vmid' | 'pool'>,
  what: string,
) => Promise<string | undefined>;

/** Proxmox VE 9 wants VM.Replicate on the guest, 8 wants Datastore.Allocate on exactly /storage. */
export const mayReplicate: May = async (context, { vmid, pool }, what) => {
  begun(context.everything.permissions());
  const { major } = await context.everything.version();
  const modern = major >= 9;
  const privilege = modern ? 'VM.Replicate' : 'Datastore.Allocate';
  const path = modern ? `/vms/${vmid}` : '/storage';
  return mustHold(context, privilege, path, modern ? pool : undefined, {
    what,
    why: `The bot's token lacks ${privilege} on ${path} (PVE ${major})`,
    next: `an admin runs on a node: ${grant('BasculeReplicate', `${modern ? 'VM' : 'Datastore'}.Audit,${privilege}`, path, context.everything.tokenId)}`,
  });
};

/**
 * Proxmox lets everybody who may make snapshots roll back as well (VE 8 and 9). The bot wants the narrower privilege, by
 * which an admin says that rollbacks from chat are wanted at all.
 */
export const mayRollBack: May = async (context, { vmid, pool }, what) => {
  const privilege = 'VM.Snapshot.Rollback';
  const path = `/vms/${vmid}`;
  return mustHold(context, privilege, path, pool, {
    what,
    why: `Rollbacks are off: the bot's token lacks ${privilege} on ${path}`,
    next: `if they are wanted, an admin runs on a node: ${grant('BasculeRollback', `VM.Audit,${privilege}`, path, context.everything.tokenId)}`,
  });
};

async function mustHold(
  { everything }: Pick<PlanContext, 'everything'>,
  privilege: string,
  path: string,
  pool: string | undefined,
  lacking: FailureText,
): Promise<string | undefined> {
  const rights = await attempt(() => everything.permissions());
  if ('failed' in rights) return rights.failed;
  if (rights.value.size === 0) return 'the token cannot read its own rights';
  return among(rights.value, privilege, path, pool) ? undefined : fail('no-privilege', lacking);
}

/** Whether our token surely has it. */
export async function holds(
  { everything }: Pick<PlanContext, 'everything'>,
  privilege: string,
  path: string,
  pool?: string,
): Promise<boolean> {
  const rights = await attempt(() => everything.permissions());
  return 'value' in rights && among(rights.value, privilege, path, pool);
}

/** A pool adds to the rights on its guests. */
function among(
  rights: ReadonlyMap<string, ReadonlySet<string>>,
  privilege: string,
  path: string,
  pool: string | undefined,
): boolean {
  const pooled = pool ? rights.get(`/pool/${pool}`) : undefined;
  return hasRight(rights, path, privilege) || Boolean(pooled?.has(privilege));
}

/** `/vms` of `/vms/103`. */
const kindOf = (path: string): string => `/${path.split('/')[1] ?? ''}`;

/** Beside the other roles: on the guest alone it would take their place there. */
const grant = (role: string, privileges: string, path: string, tokenId: string | undefined): string =>
  `pveum role add ${role} --privs ${privileges}; pveum acl modify ${kindOf(path)} --roles ${role} ${grantedTo(tokenId)}`;
