import type { Answers } from './network-driver.ts';

/** Made-up answers in the form that the node's program gives in test/system/systems/network.test.ts. */

export const NODES = ['n1', 'n2', 'n3', 'n4'];
type Target = { address: string; mtu?: number };
export type Result = (node: string, target: Target) => string;

export const bond =
  (...states: string[]): Answers =>
  (node, question) => {
    const legs = states.map((state, n) => ({ name: `eno${n + 1}`, state }));
    return question === 'bonds' && node === 'n2'
      ? [{ name: 'bond0', mode: '802.3ad', lacp: true, carries: states.includes('up'), legs }]
      : undefined;
  };
export const pings =
  (result: Result): Answers =>
  (node, question, fields) =>
    question === 'pings' ? fields.to.map((one: Target) => ({ ...one, result: result(node, one) })) : undefined;
export const fine = () => 'ok';
export const atThird =
  (result: string): Result =>
  (node, { address }) =>
    node === 'n3' || address.endsWith('3') ? result : 'ok';
