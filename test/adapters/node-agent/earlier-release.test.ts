import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256, nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { releasedAgent } from '../../../src/core/old-programs/releases.ts';
import { checkNodeSetup } from '../../../adapters/ssh/doctor.ts';
import { type NodeProgramTransport, openSsh } from '../../../adapters/ssh/index.ts';
import { systemClock } from '../../../src/core/clock.ts';

/** The program that the first release installed. Nodes keep it until somebody installs the new one. */
const FIRST = '02e2b1d7a1ca8ae72f5115b595dfd3cff1d51850d68644b942ba57ec6bbde6a5';
let simulator: Simulator;
let ssh: NodeProgramTransport;

beforeEach(async () => {
  simulator = await startSimulator({ pve: '9.2', taskMs: 10, speed: 0, ssh: { programSha256: FIRST } });
  simulator.agent('ovh1').version = '1.0.0';
  const { host, port, hostKey } = simulator.ssh('ovh1');
  ssh = openSsh({
    nodes: { ovh1: { host, port, hostKeys: [hostKey] } },
    user: simulator.sshUser,
    key: simulator.sshKey,
    sha256: nodeProgramSha256(),
    clock: systemClock,
    log: { info: () => {}, warn: () => {}, error: () => {} },
  });
});
afterEach(async () => {
  await ssh.close();
  await simulator.close();
});

test('a node with the program of an earlier release goes on working', async () => {
  expect(FIRST).not.toBe(nodeProgramSha256());
  const answer = await ssh.ask('ovh1', { verb: 'quorum.facts', mode: 'run', id: 'run-1', args: {} });
  expect(answer).toMatchObject({ quorate: true });
});

test('doctor accepts it and says that there is an update', async () => {
  const findings = await checkNodeSetup('ovh1', ssh, { account: 'bascule', jump: 'bascule-jump', sudo: true });
  expect(findings.filter(({ state }) => state !== 'ok')).toEqual([]);
  expect(findings.map(({ says }) => says)).toContainEqual(
    expect.stringMatching(
      /^version 1\.0\.0 works, but not for .*guest\.adopt.*\. An update is available: bascule node update/,
    ),
  );
});

test('what an earlier release can do, this one can too', () => {
  expect(nodeVerbs()).toEqual(expect.arrayContaining([...releasedAgent(FIRST)!.verbs]));
});
