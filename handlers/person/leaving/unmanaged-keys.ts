import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import { GRANT_RECORDS, grantSchema, readRecords } from '../../../src/core/kept-records.ts';
import type { CtUser } from '../../../src/core/nodes.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { withoutForbiddenVms } from '../../ssh/accounts/guest-accounts.ts';
import { grantMarker, type UnrecordedKeys } from '../../ssh/grants/steps.ts';

/**
 * A person who leaves may have keys that no grant knows, so revoking their grants does not remove them. They were added
 * by hand, or came back with old disks.
 */

export interface UnmanagedKeys {
  /** One line for each account they would still get into. */
  readonly left: readonly string[];
  /** Lines with the bot's marker that came along when a container was rolled back, restored or cloned. */
  readonly strays: readonly UnrecordedKeys[];
  /** Containers that could not be checked. */
  readonly unseen: readonly string[];
}

/** So many containers of one node are checked at a time. */
const AT_ONCE = 3;

export async function findUnmanagedKeys(
  person: string,
  login: string | undefined,
  cluster: PlanContext['clusters'][number],
  { kept, github }: Pick<PlanContext, 'kept' | 'github'>,
): Promise<UnmanagedKeys> {
  const recorded = await readRecords(kept, GRANT_RECORDS, grantSchema);
  const grants = recorded.filter((grant) => grant.person === person);
  const theirFingerprints = new Set([
    ...grants.flatMap(({ fingerprints }) => fingerprints),
    ...(await fetchFingerprints(login, github)),
  ]);
  if (theirFingerprints.size === 0) return { left: [], strays: [], unseen: [] };
  const left: [vmid: number, line: string][] = [];
  const strays: UnrecordedKeys[] = [];
  const unseen: [vmid: number, line: string][] = [];
  const theirKeysIn = (user: CtUser) => user.keys.filter(({ fingerprint }) => theirFingerprints.has(fingerprint ?? ''));
  const checkGuest = async (guest: Guest) => {
    const label = guestLabel(guest);
    if (guest.status !== 'running') {
      unseen.push([guest.vmid, `${label} (${guest.status})`]);
      return;
    }
    try {
      const users = (await cluster.nodes.users(guest.node, guest.vmid)).filter((user) => theirKeysIn(user).length > 0);
      if (users.length === 0) return;
      const { mac } = await cluster.reader.guestDetail(guest);
      const granted = recorded.filter(
        (grant) => grant.cluster === cluster.name && grant.vmid === guest.vmid && grant.identity === mac,
      );
      for (const user of users) {
        // The revocation of a grant already names what stays in its account.
        if (granted.some((grant) => grant.person === person && grant.user === user.name)) continue;
        const markers = new Set(theirKeysIn(user).map((key) => removableMarker(key, user)));
        if (markers.has(undefined))
          left.push([guest.vmid, `a key of theirs that was added by hand to ${user.name} in ${label}`]);
        for (const marker of markers)
          if (marker && mac && !granted.some((grant) => grantMarker(grant) === marker))
            strays.push({ cluster: cluster.name, guest, mac, user: user.name, marker });
      }
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      unseen.push([guest.vmid, `${label} (${error.failure.why})`]);
    }
  };
  const guests = (await listGuests(cluster)).filter(({ node }) => cluster.nodes.has(node));
  await forEachByNode(guests, checkGuest);
  const linesByVmid = (rows: readonly [number, string][]) => rows.toSorted(([a], [b]) => a - b).map(([, line]) => line);
  const sortKey = ({ guest, user, marker }: UnrecordedKeys) => `${guest.vmid} ${user} ${marker}`;
  return {
    left: linesByVmid(left),
    strays: strays.toSorted((a, b) => sortKey(a).localeCompare(sortKey(b))),
    unseen: linesByVmid(unseen),
  };
}

async function forEachByNode(guests: readonly Guest[], check: (guest: Guest) => Promise<void>): Promise<void> {
  const workers: Promise<void>[] = [];
  for (const onNode of Map.groupBy(guests, ({ node }) => node).values()) {
    // The workers of a node share one iterator, so each guest is checked once.
    const waiting = onNode.values();
    const work = async () => {
      for (const guest of waiting) await check(guest);
    };
    workers.push(...Array.from({ length: AT_ONCE }, work));
  }
  await Promise.all(workers);
}

/** Gives the marker of a line that the bot can remove, or undefined for one that somebody wrote by hand. */
const removableMarker = ({ ours, marker, file }: CtUser['keys'][number], { home }: CtUser): string | undefined =>
  ours && marker && file === `${home}/.ssh/authorized_keys` ? marker : undefined;

/** When the guests cannot be listed, the grants must still be revoked, so this does not fail. */
async function listGuests({ reader, nodes }: PlanContext['clusters'][number]): Promise<readonly Guest[]> {
  try {
    return await withoutForbiddenVms(await reader.guests(), nodes);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return [];
  }
}

/** Keys that are too weak to be granted count too, since somebody may have added them by hand. */
async function fetchFingerprints(login: string | undefined, github: PlanContext['github']): Promise<readonly string[]> {
  if (login === undefined) return [];
  try {
    const { keys, refused } = await github.keys(login, { mayBeEmpty: true });
    return [...keys, ...refused].flatMap(({ fingerprint }) => fingerprint ?? []);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return [];
  }
}
