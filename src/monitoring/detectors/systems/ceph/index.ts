import type { System } from '../system.ts';

export const cephSystems: readonly System[] = [];
