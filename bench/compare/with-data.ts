import type { Contender, Running } from '../harness/contender.ts';
import { itemAt } from '../harness/fill.ts';
import { listRows, type Operation } from '../harness/operations.ts';
import { productTemplates } from '../harness/product.ts';
import { createTasks, indexedPage, indexedPut, pageQuery, putQuery } from '../datasets/tasks.ts';
import {
  createArticles,
  createLikes,
  createOldArticles,
  quorateArticles,
} from '../datasets/articles.ts';
import { boardCount, createBoards, createTeams, quorateBoards } from '../datasets/boards.ts';
import { editKeys, returnToPresent } from '../datasets/history.ts';
import { signIn } from '../datasets/setup.ts';
import { quorateBank } from '../datasets/banks.ts';

/**
 * Adds the indexed, typed and transactional workloads to a Quorate contender. It uses only the public API, so another
 * checkout gets the same data and requests. It loads only the data that will be measured. The gateway must
 * run `inThePast`.
 */
export function withData(contender: Contender): Contender {
  return {
    ...contender,
    async start(workplace) {
      const gateway = await contender.start(workplace);
      const needs = (...names: Operation[]): boolean =>
        names.some((name) => workplace.operations?.includes(name));
      if (workplace.operations?.some((name) => productTemplates[name]?.body.includes('newest'))) {
        const length = Math.min(listRows, workplace.keys);
        await editKeys(
          gateway,
          'newest',
          Array.from({ length }, (_, number) => itemAt(number)),
        );
      }
      if (needs('find'))
        await createTasks(gateway, { name: 'todos', keys: listRows, fields: ['/status', '/due'] });
      // Every workload on boards has an update, at least as its trickle.
      if (needs('updateTask', 'updateTaskAsUser')) await createBoards(gateway);
      if (needs('teamBoards')) await createTeams(gateway);
      if (needs('updateArticle', 'updateLike', 'articlesUncached', 'oldArticlesUncached'))
        await createArticles(gateway);
      if (needs('oldArticlesUncached')) await createOldArticles(gateway);
      if (needs('updateLike')) await createLikes(gateway);
      await returnToPresent(gateway);
      const hasUsers = needs('tasksAsUser', 'updateTaskAsUser');
      const added: Running['operations'] = {
        ...productTemplates,
        find: indexedPage(pageQuery('todos')),
        putIndexed: indexedPut(putQuery('todos')),
        ...quorateArticles,
        ...quorateBoards(hasUsers ? await signIn(gateway, boardCount) : []),
      };
      const { withCacheOf: startSecond } = gateway;
      const withCacheOf =
        startSecond && ((bytes: number) => startSecond(bytes).then(returnToPresent));
      return {
        ...gateway,
        ...(withCacheOf && { withCacheOf }),
        operations: added,
        bank: quorateBank(gateway.origin),
      };
    },
  };
}
