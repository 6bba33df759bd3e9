import { expect, test } from 'vitest';
import { finalNews, newsAsJsonLine, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { DOWN, healthy, STATUS, status } from './ceph-driver.ts';

test('a replay gives a row for the beginning and the end, also of Nautilus', () => {
  const timeline = [status(), ...Array(6).fill(status(DOWN)), status()].map((data, minute) => ({
    t: minute * 60,
    endpoint: STATUS,
    status: 200,
    body: { data: { ...data, osdmap: { osdmap: data.osdmap } } },
  }));
  const rows = finalNews(replay(readRecording(JSON.stringify({ timeline }), 'ceph'))).map((one) =>
    JSON.parse(newsAsJsonLine(one)),
  );
  expect(rows).toMatchObject([
    { kind: 'ceph-health', incident: 'ceph', startedAt: 60, status: 'HEALTH_WARN', osds: { total: 3, up: 2, in: 3 } },
    { kind: 'ceph-ok', incident: 'ceph', endedAt: 420, status: 'HEALTH_OK', checks: [], usable: true },
  ]);
});

test('nearly full is not resolved by becoming full', () => {
  const watch = healthy();
  watch.hears(status({ OSD_NEARFULL: {} }));
  expect([1, 2].flatMap(() => watch.hears(status({ OSD_FULL: {} })))).toEqual(['ceph/data opens critical']);
  expect(watch.hears(status())).toEqual(['ceph ends info', 'ceph/data ends info']);
});
