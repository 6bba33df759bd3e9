import { expect } from 'vitest';
import { type Around, commandNamed, parse, refusalOf } from './call-command.ts';
import { type FakeWorld, fourNodes, snapshot } from './fake-cluster-reader.ts';

export type RefusalRow = [
  command: string,
  title: string,
  options: Readonly<Record<string, string>>,
  arrange: (world: FakeWorld) => void,
  kind: string,
  why: RegExp,
  around?: Around,
];

export const isOff = (name: string) => (world: FakeWorld) => {
  world.nodes = world.nodes.map((node) => (node.name === name ? { ...node, online: false } : node));
};
export const asIs = () => {};
export const ofStorage = (node: string, change: object) => (world: FakeWorld) => {
  world.storages[node]![0] = { ...world.storages[node]![0]!, ...change };
};
export const ofGuest = (index: number, change: object) => (world: FakeWorld) => {
  world.guests[index] = { ...world.guests[index]!, ...change };
};
export const twoOff = (world: FakeWorld) => {
  isOff('ovh3')(world);
  isOff('ovh4')(world);
};
export const halfSnapshot = (world: FakeWorld) => world.snapshots[103]!.push(snapshot('v3', 1, { usable: false }));

export async function expectRefusedWithAdvice(...[command, , options, arrange, kind, why, around]: RefusalRow) {
  const world = fourNodes();
  arrange(world);
  const refusal = await refusalOf(command, options, world, around);
  expect(refusal).toMatchObject({ kind });
  expect(refusal.why).toMatch(why);
  expect(refusal.what).not.toBe('');
  expect(refusal.next).not.toBe('');
}

export type BadOptions = [command: string, options: Record<string, string>, problem: RegExp];

export function expectProblem(...[command, options, problem]: BadOptions): void {
  expect(() => parse(commandNamed(command), options)).toThrow(problem);
}
