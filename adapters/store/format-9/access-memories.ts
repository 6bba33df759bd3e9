import type { Kysely } from 'kysely';
import { z } from 'zod';
import { parseJson } from '../../../src/core/basics/json.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import { scheduleSetting } from '../../../src/core/store/json-setting.ts';
import type { Tables } from '../schema.ts';

/** In format 8, each schedule for SSH access had a memory of its own, and findings were kept as bare ids. */

const endedSchema = z.object({
  since: z.number(),
  seenUntil: z.number(),
  closing: z.record(z.string(), z.object({ notice: z.string().optional() })),
  earlier: z.object({ unread: z.array(z.number()), listed: z.array(z.object({ vmid: z.number(), user: z.string() })) }),
});

const startsSchema = z.record(
  z.string(),
  z.object({
    node: z.string(),
    startedAt: z.number(),
    isSettled: z.boolean(),
    card: z.object({ key: z.string() }).optional(),
  }),
);

const nightlySchema = z.looseObject({ known: z.array(z.string()) });

export async function mergeAccessMemories(db: Kysely<Tables>): Promise<void> {
  const rows = await db
    .selectFrom('settings')
    .selectAll()
    .where('name', 'like', 'automation/%/access-%/kept')
    .execute();
  const stored = new Map(rows.map(({ name, value }) => [name, parseJson(value)]));
  const forget = (name: string) => db.deleteFrom('settings').where('name', '=', name).execute();
  async function save(name: string, value: object): Promise<void> {
    await forget(name);
    await db
      .insertInto('settings')
      .values({ name, value: JSON.stringify(value) })
      .execute();
  }
  for (const cluster of new Set(rows.map(({ name }) => name.split('/')[1] ?? ''))) {
    const of = (schedule: string) => scheduleSetting(cluster, `access-${schedule}`, 'kept');
    const ended = endedSchema.safeParse(stored.get(of('ended'))).data;
    const starts = startsSchema.safeParse(stored.get(of('after-start'))).data;
    if (ended || (starts && !stored.get(of('ended')))) await save(of('ended'), sharedMemory(ended, starts ?? {}));
    if (starts) await forget(of('after-start'));

    const nightly = nightlySchema.safeParse(stored.get(of('reconcile'))).data;
    if (nightly) await save(of('reconcile'), { ...nightly, known: nightly.known.flatMap(readFindingId) });
    // It held only the times of its last tries.
    await forget(of('departed'));
  }
}

/** Without `since`, as from 0.13.0, the first round sets it. Every grant that has ended is then still to be seen closed. */
function sharedMemory(ended: z.infer<typeof endedSchema> | undefined, starts: z.infer<typeof startsSchema>) {
  const { since, seenUntil = 0, closing = {}, earlier = { unread: [], listed: [] } } = ended ?? {};
  const guests: Record<string, { seenUntil?: number; owners?: Record<string, string>; start?: object }> = {};
  for (const [vmid, { node, startedAt, isSettled }] of Object.entries(starts))
    guests[vmid] = { start: { node, at: toMs(startedAt), isChecked: isSettled } };
  for (const vmid of earlier.unread) guests[vmid] = { ...guests[vmid], seenUntil: 0 };
  const closings = Object.keys(closing).map((key) => ({
    vmid: key.split('/')[1] ?? '',
    user: key.split('/')[2] ?? '',
  }));
  for (const { vmid, user } of [...closings, ...earlier.listed])
    guests[vmid] = { ...guests[vmid], owners: { ...guests[vmid]?.owners, [user]: 'access-ended' } };
  const notices = [
    ...Object.values(closing).map(({ notice }) => notice),
    ...Object.values(starts).map(({ card }) => card?.key),
  ];
  return { since, seenUntil, guests, notices: notices.filter((key) => key !== undefined) };
}

/** `PLACE/KIND/VMID USER: FINGERPRINT TYPE (COMMENT)`. What follows may hold options, and is not shown. */
const FINDING_ID = /^([^/]+)\/(\w+)\/(?:\d+ (\S+): )?(?:.*?(SHA256:\S+)(?: [\w-]+ \(([^)]*)\))?)?/;

export function readFindingId(id: string) {
  const [, place, kind, user, fingerprint, comment] = FINDING_ID.exec(id) ?? [];
  return place === undefined ? [] : { id, place, kind, user, fingerprint, key: comment || fingerprint };
}
