import { expect, test } from 'vitest';
import { DetectorDriver } from '../../detector-driver.ts';

test('a node that died is unreachable from the first look on, though what it last wrote is read a second later', () => {
  const driver = new DetectorDriver();
  const look = (at: number, online: number, stamp: number) => {
    const members = ['ovh1', 'ovh2', 'ovh3'].map((name) => ({
      type: 'node',
      name,
      online: name === 'ovh2' ? online : 1,
    }));
    driver.sees('/cluster/status', [{ type: 'cluster', name: 'off', quorate: 1 }, ...members], at);
    const lrms = members.map(({ name }) => ({
      type: 'lrm',
      id: `lrm:${name}`,
      node: name,
      status: `${name} (active, ${new Date(stamp * 1000).toUTCString()})`,
      timestamp: stamp,
    }));
    driver.sees('/cluster/ha/status/current', [{ type: 'quorum', id: 'quorum', quorate: 1 }, ...lrms], at + 1);
  };
  const T = 1_795_000_000;
  for (let at = T; at < T + 60; at += 10) look(at, 1, at - 4);
  look(T + 60, 0, T + 56);
  expect(driver.news.map(({ kind, phase, node }) => `${kind} ${phase} ${node}`)).toEqual(['node-lost opens ovh2']);
});
