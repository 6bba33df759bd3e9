import type { System } from '../system.ts';

export const hostsSystems: readonly System[] = [];
