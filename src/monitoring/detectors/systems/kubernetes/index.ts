import type { System } from '../system.ts';

export const kubernetesSystems: readonly System[] = [];
