import type { System } from '../system.ts';

export const sanSystems: readonly System[] = [];
