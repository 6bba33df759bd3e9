import type { Questions } from './question.ts';

export const sanQuestions: Questions = {};
