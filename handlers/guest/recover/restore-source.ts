import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import { BACKUP_TEST, judgeTest, provesAtLeast } from '../../../src/core/backups/restore-tests/verdict.ts';
import { isIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, throwRefusal } from '../../../src/core/failure.ts';
import type { LostGuest } from '../../../src/core/node-program/nodes.ts';
import { whyArchitectureDiffers } from '../../../src/core/pve/processors.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { askOnce, asOptional } from '../../../src/core/waiting/bystanders.ts';
import { within } from '../../../src/core/waiting/within.ts';
import { withoutOtherClusters } from '../../backup/inventory/owners.ts';
import { assertBackupIsOfGuest, readArchivedGuest } from '../restore/archive.ts';
import type { BaseRestoreIntent } from '../restore/intent.ts';
import { isBackupOfType, pickBackup } from '../restore/pick-backup.ts';
import { setupOfLostGuest } from './guest-config.ts';

/** This file finds the backup from which a failed node's guest can come back, and the nodes that can read it. */

export interface RestoreSource {
  /** The guest's present config, on its failed node. */
  readonly lost: LostGuest & { readonly digest: string };
  readonly backup: Backup;
  readonly archived: ArchivedGuest;
  /** Each can read the backup, and set the config aside. */
  readonly nodes: readonly [string, ...string[]];
  /** The next older backup that is not known to be damaged. */
  readonly older: Backup | undefined;
}

type Context = PlanContext<Partial<Pick<BaseRestoreIntent, 'backup'>>>;

export async function readRestoreSource(
  guest: Guest,
  wanted: { readonly from: string | undefined; readonly waitMs: number | undefined },
  candidates: readonly string[],
  context: Context,
): Promise<RestoreSource> {
  const inTime = async <T>(read: Promise<T>): Promise<T> =>
    (await (wanted.waitMs === undefined ? read : within(wanted.waitMs, read))) ??
    throwRefusal('unavailable', {
      why: 'Its backups could not be read in time',
      next: 'ask again once the other guests run',
    });
  const all = await context.everything.nodes();
  const fitting = candidates.filter((node) => !whyArchitectureDiffers(all, guest.node, node));
  const offers = await askEach(fitting.length > 0 ? fitting : candidates, async (node) => {
    const lost = await readConfig(guest, node, context);
    return {
      node,
      lost,
      backup: await inTime(pickBackup(guest, node, wanted.from, context as PlanContext<BaseRestoreIntent>)),
    };
  });
  // Backups on a local storage are known only to their node.
  const rank = ({ backup }: (typeof offers)[number]) => (isIntactBackup(backup) ? backup.at : backup.at - 2 ** 32);
  const { node, lost, backup } = offers.reduce((best, offer) => (rank(offer) > rank(best) ? offer : best));
  const others = offers.filter((offer) => offer.node !== node && offer.backup.volid === backup.volid);
  const archived = await inTime(readArchivedGuest(guest, backup, node, context));
  assertBackupIsOfGuest({ ...guest, ...marksOf(guest, lost) }, undefined, archived, backup);
  const listed = withoutOtherClusters((await context.reader.backups({ vmid: guest.vmid, node })).found);
  const older = listed.find((one) => one.at < backup.at && isBackupOfType(guest.type, one) && isIntactBackup(one));
  return { lost, backup, archived, nodes: [node, ...others.map((offer) => offer.node)], older };
}

/** The list of the cluster may have forgotten the name of a guest whose node is off. */
function marksOf({ name }: Guest, lost: LostGuest) {
  return { name: lost.config['hostname'] ?? lost.config['name'] ?? name, mac: setupOfLostGuest(lost).mac };
}

/** Resolves at least one answer. If no node gives one, the first refusal counts. */
async function askEach<T>(nodes: readonly string[], ask: (node: string) => Promise<T>): Promise<readonly T[]> {
  const answers = await Promise.allSettled(
    nodes.map((node) => (nodes.length > 1 ? asOptional(() => ask(node)) : ask(node))),
  );
  const errors = answers.flatMap((answer): unknown[] => (answer.status === 'rejected' ? [answer.reason] : []));
  const unexpected = errors.find((error) => !(error instanceof Failed));
  if (unexpected !== undefined || errors.length === answers.length) throw unexpected ?? errors[0];
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
}

/** Each of these nodes has the config, and one answer is enough. */
export async function readLostConfig(guest: Guest, nodes: readonly string[], context: PlanContext) {
  const [lost] = await askEach(nodes, (node) => readConfig(guest, node, context));
  // `askEach` resolves at least one answer.
  return lost!;
}

async function readConfig({ node: from, type, vmid }: Guest, node: string, { nodes }: PlanContext) {
  const lost = await nodes.lostGuest(node, { vmid, type, from, aside: true });
  const { config, digest } = lost;
  if (digest === undefined) return throwRefusal('changed', { why: `It is no longer on ${from}`, next: 'ask again' });
  // The task that held the lock has ended with its node. But a guest that was being moved may run on another one.
  if (config['lock'] === 'migrate' || config['template'] === '1')
    throwRefusal('conflict', {
      why: config['lock'] ? 'It was being migrated, and may exist on another node too' : 'It is a template',
      next: `bring ${from} back`,
      needs: [from],
      otherwise: cardText`You can restore a copy: ${asCode('{root}backup list')}`,
    });
  return { ...lost, digest };
}

/** So many tests reach back to last night's backups on a large site. */
const TESTS_READ = 200;

/** Says what the newest test of this very backup has shown. */
export async function describeTestOf({ volid }: Backup, { reader, records }: PlanContext): Promise<string> {
  const filter = { cluster: reader.name, commands: [BACKUP_TEST], limit: TESTS_READ };
  const tests = await askOnce(`backup tests of ${reader.name}`, () => records.requests(filter));
  for (const { id, plan } of tests.filter((test) => Reflect.get(test.plan.intent, 'backup') === volid)) {
    const verdict = judgeTest(plan, (await records.run(id)).steps);
    if (verdict.state === 'failed') return 'FAILED its test';
    if (verdict.state === 'passed')
      return provesAtLeast(verdict.proof, 'booted') ? 'has booted in a test' : 'tested, but not seen to boot';
  }
  return 'not tested';
}
