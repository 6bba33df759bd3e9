import type { System } from '../system.ts';

export const networkSystems: readonly System[] = [];
