import { expect, test } from 'vitest';
import { resizedGuests, setsCoresOrMemory } from '../../../../handlers/checks/changes/resizes.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import { configure } from '../sample-changes.ts';

test('cores, sockets and memory are sizes, and swap is not', () => {
  const isSize = (key: string) => setsCoresOrMemory(configure({ values: { [key]: '1' } }) as never);
  expect(['cores', 'sockets', 'memory', 'swap'].filter(isSize)).toEqual(['cores', 'sockets', 'memory']);
});

test('what several steps set on one guest counts together, and apart from other guests', () => {
  const changes = [
    configure({ values: { cores: '2' } }),
    configure({ vmid: 110, values: { cores: '8' } }),
    configure({ values: { memory: '512' } }),
    configure({ vmid: 999, values: { cores: '1' } }),
  ];
  const context = { changes, guest: (vmid: number) => (vmid < 999 ? { vmid } : undefined) } as unknown as CheckContext;
  expect(resizedGuests(changes as never, context)).toEqual([
    { guest: { vmid: 103 }, values: { cores: '2', memory: '512' } },
    { guest: { vmid: 110 }, values: { cores: '8' } },
  ]);
});
