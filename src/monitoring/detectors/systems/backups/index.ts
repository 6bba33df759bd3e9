import type { System } from '../system.ts';

export const backupsSystems: readonly System[] = [];
