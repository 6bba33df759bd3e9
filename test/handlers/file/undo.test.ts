import { describe, expect, test } from 'vitest';
import { fail } from '../../../src/core/failure.ts';
import { type Around, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { filesOn, restoredBefore } from '../../support/commands/fake-files.ts';
import { CONF, daily, files } from '../../support/commands/nginx-conf.ts';

describe('file undo', () => {
  const plan = () =>
    planOf('file restore', { vmid: '103', path: CONF, from: daily.from, overwrite: 'yes' }, fourNodes(), {
      nodes: filesOn(files),
    });
  const around = async (more: Parameters<typeof restoredBefore>[1] = {}): Promise<Around> => ({
    nodes: filesOn(files),
    records: restoredBefore(await plan(), more),
  });

  test('takes back what that run did, by its id', async () => {
    const undo = await planOf('file undo', { id: 'r-7' }, fourNodes(), await around());
    expect(undo.steps[0]!.call).toMatchObject({ node: 'ovh1', verb: 'file.undo', args: { vmid: 103, run: 'r-7' } });
    expect(undo).toMatchObject({ risks: [], title: `Undo the restore of ${CONF} in CT 103 robotoff` });
  });

  test('is refused when it is too late, over, or not the container of then', async () => {
    const refused = async (more: Parameters<typeof restoredBefore>[1], world = fourNodes()) =>
      (await refusalOf('file undo', { id: 'r-7' }, world, await around(more))).why;
    expect(await refused({ undoUntil: NOW / 1000 - 1 })).toContain(
      'That restore could be undone until 2026-11-15 14:02:10',
    );
    expect(await refused({ state: 'failed' })).toContain('That restore is failed');
    expect(await refused({ cluster: 'other' })).toContain('on cluster other');
    const moved = fourNodes();
    moved.guests[0] = { ...moved.guests[0]!, node: 'ovh3' };
    expect(await refused({}, moved)).toContain('moved from ovh1 to ovh3');
    const another = fourNodes();
    another.guests[0] = { ...another.guests[0]!, mac: 'BC:24:11:FF:FF:FF' };
    expect(await refused({}, another)).toContain('another container');
  });

  test('says what the node says: changed since, or undone before', async () => {
    const nodes = (dryRun: () => Promise<never>) => ({ ...filesOn(files), dryRun });
    const changed = nodes(async () =>
      fail('changed', { what: 'nothing was undone', why: `${CONF} was changed or moved since`, next: 'look' }),
    );
    expect(
      await refusalOf('file undo', { id: 'r-7' }, fourNodes(), { ...(await around()), nodes: changed }),
    ).toMatchObject({
      kind: 'changed',
      what: 'The restore r-7 was not undone',
    });
    const before = nodes(async () => ({ would: [] }) as never);
    expect((await refusalOf('file undo', { id: 'r-7' }, fourNodes(), { ...(await around()), nodes: before })).why).toBe(
      'That restore was undone already',
    );
  });

  test('of a run that restored nothing is refused', async () => {
    const other = await planOf('ct start', { vmid: '110' }, fourNodes());
    const failure = await refusalOf('file undo', { id: 'r-7' }, fourNodes(), {
      nodes: filesOn(files),
      records: restoredBefore(other),
    });
    expect(failure.why).toContain('is a ct start, not a file restore');
  });
});
