import type { System } from '../system.ts';

export const poolsSystems: readonly System[] = [];
