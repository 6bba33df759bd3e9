import type { Questions } from './question.ts';

export const sharesQuestions: Questions = {};
