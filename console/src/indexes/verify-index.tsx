import { useEffect, useState } from 'preact/hooks';
import { request, RequestError } from '../api/client.ts';
import { ActionError } from '../api/failure.ts';
import { VerifyIndexDocument } from '../api/operations.generated.ts';
import { KeyLink } from '../keys/key-link.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatCount, listFormat, plural } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table } from '../ui/table.tsx';
import { addPage, notVerified, type Verification } from './verification.ts';

interface VerifyIndexProps {
  readonly keyspace: string;
  readonly index: string;
}

export function VerifyIndex({ keyspace, index }: VerifyIndexProps) {
  const { total, isRunning, error, start, cancel } = useVerification({ keyspace, index });
  const canResume = !isRunning && total?.isComplete === false;
  return (
    <section aria-labelledby="verify-title">
      <h2 id="verify-title">Verify</h2>
      <p class="muted">
        Compares the index with the stored values on every replica. It reads the whole keyspace,
        writes nothing, and stops if you leave this page.
      </p>
      <p class="actions">
        <button type="button" onClick={isRunning ? cancel : () => start(notVerified)}>
          {isRunning ? 'Cancel' : 'Verify index'}
        </button>
        {canResume && (
          <button type="button" onClick={() => start(total)}>
            Resume
          </button>
        )}
      </p>
      {isRunning && <progress aria-labelledby="verify-title" />}
      <p role="status" aria-busy={isRunning}>
        {total && summarize(total, isRunning)}
      </p>
      {error && <ErrorMessage error={new ActionError('verify the index', error)} />}
      {total && <Findings keyspace={keyspace} total={total} />}
    </section>
  );
}

function useVerification({ keyspace, index }: VerifyIndexProps) {
  const [total, setTotal] = useState<Verification>();
  const [error, setError] = useState<RequestError>();
  // The result that the current run continues from. Undefined while nothing runs.
  const [from, setFrom] = useState<Verification>();
  useEffect(() => {
    if (!from) return undefined;
    const controller = new AbortController();
    const verify = async (): Promise<void> => {
      let current = from;
      while (!current.isComplete) {
        const page = await request(VerifyIndexDocument, { keyspace, index, after: current.after });
        if (controller.signal.aborted) return;
        current = addPage(current, page.verifyIndex);
        setTotal(current);
      }
      setFrom(undefined);
    };
    verify().catch((caught: unknown) => {
      if (!(caught instanceof RequestError)) throw caught;
      if (controller.signal.aborted) return;
      setError(caught);
      setFrom(undefined);
    });
    return () => controller.abort();
  }, [from]);
  const start = (base: Verification): void => {
    setTotal(base);
    setError(undefined);
    setFrom(base);
  };
  return { total, isRunning: from !== undefined, error, start, cancel: () => setFrom(undefined) };
}

function summarize(total: Verification, isRunning: boolean): string {
  const { checked, differenceCount, isComplete } = total;
  const status = isComplete ? 'Finished' : isRunning ? 'Verifying' : 'Stopped before the end';
  const found = differenceCount === 0 ? 'no differences' : plural(differenceCount, 'difference');
  return `${status}: ${found} in ${formatCount(checked)} keys and index entries.`;
}

const problems = {
  MISSING: 'The index lacks an entry for the value',
  EXTRA: 'The index has an entry that does not match the value',
  DUPLICATE: 'The value must be unique, but is also that of ',
  UNINDEXABLE: 'The unique index cannot hold the value',
  UNCLAIMED: 'The value has no claim, so another key could take it',
};

interface FindingsProps {
  readonly keyspace: string;
  readonly total: Verification;
}

function Findings({ keyspace, total }: FindingsProps) {
  const { differences, differenceCount, uncheckedReplicas } = total;
  return (
    <>
      {uncheckedReplicas.length > 0 && (
        <p class="caution">
          Not fully checked: {listFormat.format(uncheckedReplicas)} (unreachable or still building).
        </p>
      )}
      {differenceCount > 0 && (
        <>
          <p>
            {differenceCount > differences.length && `Showing the first ${differences.length}. `}
            {differences.some(({ replica }) => replica) &&
              'To rebuild the index, drop it and create it again. '}
            {differences.some(({ replica }) => !replica) &&
              'To restore uniqueness, change any duplicates and run “quorate index verify” with --repair.'}
          </p>
          <Table
            label="Differences"
            rows={differences.map((difference, position) => ({ ...difference, position }))}
            keyOf={({ position }) => String(position)}
            columns={[
              { title: 'Key', cell: ({ key }) => <KeyLink keyspace={keyspace} name={key} /> },
              {
                title: 'Replica',
                cell: ({ replica }) => (replica ? <ReplicaName id={replica} /> : 'All'),
              },
              {
                title: 'Problem',
                cell: ({ problem, existingKey }) => (
                  <>
                    {problems[problem]}
                    {existingKey && <KeyLink keyspace={keyspace} name={existingKey} />}
                  </>
                ),
              },
            ]}
          />
        </>
      )}
    </>
  );
}
