import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { HostsDriver, SERVICES, system, VERSIONS } from './hosts-driver.ts';

test('the API is not asked about a calm node each minute', () => {
  const cluster = new HostsDriver();
  cluster.withAgent = [];
  cluster.lives(2);
  expect(Math.min(...system.queries(cluster.memory.own, cluster).map(({ every }) => every))).toBe(900);
});

const recordings = new URL('../../../../fixtures/recordings/pve/', import.meta.url);

test('real answers are read, and services that are masked or missing are no fault', () => {
  const real = (file: string) => JSON.parse(readFileSync(new URL(file, recordings), 'utf8')).response.body.data;
  const cluster = new HostsDriver();
  cluster.withAgent = [];
  cluster.answers = {
    [SERVICES]: real('8.4/node_services.json'),
    [VERSIONS]: real('daily/9.2/apt_versions.json'),
  };
  expect(cluster.lives(9)).toEqual([]);
  expect(cluster.report.table?.rows[0]).toEqual(['a', 'OK', 'unknown']);
  expect(cluster.report.unknown).toEqual([]);
  expect(cluster.report.lines).toContainEqual(expect.stringContaining('That needs the node account'));
});
