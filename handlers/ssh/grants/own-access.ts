import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { within } from '../../../src/core/waiting/within.ts';
import { loginSeenBy } from '../../ct/create/ssh-readiness.ts';
import { readAllAddresses } from '../../guest/current-address.ts';
import { isGrantActive } from '../github/key-changes.ts';
import { kindAndVmid, mayBeGrantedGuest } from './granted-guest.ts';
import type { GrantIntent } from './intent.ts';
import { proxyJumpArgument, sshLoginLine } from './login-command.ts';
import { queuedForGrant, queuedWithoutGrant, readHeldAccess } from './plan-revoke.ts';
import { isGrantedGuest, readOrRecallAccounts } from './same-guest.ts';
import { describeTimeLimit } from './time-limit.ts';

const MAX_SHOWN = 10;

/** `whoami` and the home tab must also answer while a cluster does not. */
const GUEST_WAIT_MS = 1_500;

/** Tells the asker where they may log in, until when, and how. The newest access comes first. */
export async function describeOwnAccess(context: ReadContext): Promise<Pick<Card, 'lines' | 'code'>> {
  const { asker, clock, clusters, kept } = context;
  const now = clock.now();
  const all = await Promise.all(clusters.map((cluster) => readHeldAccess(kept, { person: asker.id, cluster })));
  const pending = all.flatMap(queuedWithoutGrant).flatMap(({ kind, grant }) => (kind === 'grant' ? grant : []));
  const granted = all.flatMap((held) => held.grants.filter((grant) => queuedForGrant(held, grant)?.kind !== 'revoke'));
  const grants = [...granted, ...pending].sort((a, b) => b.from.localeCompare(a.from));
  const shown = await Promise.all(
    grants.slice(0, MAX_SHOWN).map(async (grant) => {
      let line = `SSH access to ${kindAndVmid(grant)} ${grant.guest}${clusters.length > 1 ? ` in ${grant.cluster}` : ''}`;
      line += `${grant.sudo ? ', with sudo,' : ''} ${describeTimeLimit(grant, now, context.inCluster(grant.cluster).zone)}`;
      if (!isGrantActive(grant, now)) return { line };
      if (pending.includes(grant)) return { line: `${line}, once it runs` };
      const { note, login } = await findLogin(grant, context);
      return { line: note ? `${line} (${note})` : line, login };
    }),
  );
  const lines: CardText[] = shown.map(({ line }) => `${line}.`);
  if (grants.length > MAX_SHOWN) lines.push(`Not shown: ${countOf(grants.length - MAX_SHOWN, 'older grant')}.`);
  const code = shown.flatMap(({ login }) => login ?? []);
  if (code.length === 0) return { lines };
  if (context.mayRun('ssh sync'))
    lines.push(cardText`After you change your keys on GitHub: ${commandText('ssh sync', { person: 'me' })}`);
  return { lines, code };
}

async function findLogin(grant: Grant, context: ReadContext): Promise<{ note?: string; login?: string }> {
  const { reader, nodes, defaults } = context.inCluster(grant.cluster);
  const readGuest = async () => {
    const guest = (await reader.guests()).find((one) => mayBeGrantedGuest(one, grant));
    const detail = guest && (await reader.guestDetailFromConfig(guest));
    if (!detail || !isGrantedGuest(detail, grant, await readOrRecallAccounts(detail, [grant], nodes))) return 'gone';
    return { status: guest.status, ...(await readAllAddresses(detail, reader)) };
  };
  const seen = await within(GUEST_WAIT_MS, unlessFailed(readGuest));
  if (seen === 'gone') return { note: 'that guest was not found' };
  const route = grant.jump ?? (await unlessFailed(() => readFirstRoute(grant, context)));
  const address = grant.jump?.address ?? seen?.ips.find((ip) => !ip.includes(':')) ?? seen?.ips[0] ?? route?.address;
  let note = seen ? undefined : 'the guest could not be checked';
  if (seen && seen.status !== 'running') note = `the guest is ${seen.status}`;
  if (address === undefined) return { note: note ?? 'its address is unknown' };
  const through = grant.jump && proxyJumpArgument(defaults.ssh.jump);
  return { note, login: sshLoginLine(grant.user, address, route?.port, through) };
}

/** Without a jump host, only the request that gave the access knows the port, and what a VM's agent reported. */
async function readFirstRoute({ id, vmid }: Grant, { records }: ReadContext) {
  const { plan } = await records.request(id);
  if (plan.command === 'ct create') return { port: loginSeenBy(await records.run(id)).sshPort };
  const { intent } = plan.members?.find(({ target }) => target.vmid === vmid) ?? plan;
  const { address, port } = intent as Partial<GrantIntent>;
  return { address, port };
}
