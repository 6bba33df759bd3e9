import { expect, test } from 'vitest';
import { AGENTS_ROLE, WATCH_ROLE } from '../../../adapters/proxmox/roles.ts';

test.each([WATCH_ROLE, AGENTS_ROLE])('the role $name of the read-only token can only look', ({ privileges }) => {
  expect(privileges.filter((privilege) => !privilege.endsWith('.Audit'))).toEqual([]);
});
