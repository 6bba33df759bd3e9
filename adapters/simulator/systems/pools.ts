import type { Questions } from './question.ts';

export const poolsQuestions: Questions = {};
