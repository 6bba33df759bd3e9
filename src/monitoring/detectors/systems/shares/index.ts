import type { System } from '../system.ts';

export const sharesSystems: readonly System[] = [];
