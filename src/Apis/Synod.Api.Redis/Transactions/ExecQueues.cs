using Synod.Api.Redis.Connections;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>
/// Queues the EXECs of this node that need the keys of a running one. They would wait for its locks anyway, and then
/// share one transaction, in the order of their arrival. Any thread may call it.
/// </summary>
internal sealed class ExecQueues(IRegisterNode node, TimeProvider time, TimeSpan delayMax)
{
    /// <summary>The most EXECs of one transaction. The queue itself has at most one for each connection.</summary>
    private const int SharedMax = 256;

    /// <summary>The most commands of a shared transaction.</summary>
    private const int SharedCommandsMax = 2048;

    /// <summary>A larger EXEC runs alone, so that many fit into one transaction.</summary>
    private const int CommandsMax = 32;
    private const int BytesMax = Transaction.BytesMax / 64;

    /// <summary>
    /// A busy queue keeps so many keys of its earlier calls. Otherwise the calls on a few hot keys would form several
    /// queues, which wait for each other's locks.
    /// </summary>
    private const int KeptKeysMax = 64;

    private readonly Lock _gate = new();

    /// <summary>By the keys of their recent calls. A key leads to the first queue that had it.</summary>
    private readonly Dictionary<ReadOnlyMemory<byte>, ExecQueue> _queues = new(KeyComparer.Instance);

    public void Submit(PartsCall call)
    {
        if (!TryQueue(call))
        {
            node.Submit(call);
        }
    }

    /// <summary>
    /// A changed watch would abort the other calls too. A key gets one version for all calls, so none may see it.
    /// </summary>
    private static bool MayShare(PartsCall call) =>
        call is { HasHeavyParts: false, Parts.Commands.Count: <= CommandsMax }
        && call.Parts.List.Watched.TrueForAll(static watched => watched is null)
        && !call.Parts.Commands.Any(static each => Transaction.SpecOf(each).UsesVersion)
        && BytesOf(call) <= BytesMax;

    private static int BytesOf(PartsCall call) => call.Parts.Commands.Sum(static each => each.Bytes.Length);

    /// <summary>
    /// A refusal or a limit can concern only one of the calls, or only their sum. Then they keep their places, and run
    /// in smaller groups, at last alone.
    /// </summary>
    private void Answer(ExecQueue queue, List<Entry> entries, PartsCall shared)
    {
        if (shared.Answers is { } answers)
        {
            var first = 0;
            foreach (var (call, _) in entries)
            {
                call.Commit(answers[first..(first + call.Parts.Commands.Count)]);
                first += call.Parts.Commands.Count;
            }
        }
        else if (shared.Failure is { } failure && BatchTransaction.ConcernsAll(failure))
        {
            entries.ForEach(entry => entry.Call.Fail(failure));
        }
        else
        {
            lock (_gate)
            {
                queue.Waiting.InsertRange(0, entries);
                queue.CallsMax = entries.Count / 2;
            }
        }
    }

    /// <returns>False if the call must run now. Later ones may then wait for its end.</returns>
    private bool TryQueue(PartsCall call)
    {
        if (!MayShare(call))
        {
            return false;
        }
        lock (_gate)
        {
            var queue = call.Keys.Select(_queues.GetValueOrDefault).FirstOrDefault(static each => each is not null);
            if (queue is null)
            {
                var begun = new ExecQueue();
                Claim(begun, call);
                call.WhenEnded = () => EndIfEmpty(begun);
                call.WhenFree = () => RunNext(begun);
                return false;
            }

            queue.Waiting.Add(new Entry(call, time.GetTimestamp()));
            Claim(queue, call);
            return true;
        }
    }

    /// <summary>
    /// A client that has its keys to itself gains nothing from the queue. Its next call locks the first key while the
    /// last one still applies its other writes.
    /// </summary>
    private void EndIfEmpty(ExecQueue queue)
    {
        lock (_gate)
        {
            if (queue.Waiting.Count == 0)
            {
                DropKeys(queue);
            }
        }
    }

    /// <summary>A transaction ends two rounds after its answers, so the next calls of its clients join.</summary>
    private void RunNext(ExecQueue queue)
    {
        List<Entry> overdue;
        List<Entry> next;
        lock (_gate)
        {
            overdue = [.. queue.Waiting.TakeWhile(IsOverdue)];
            queue.Waiting.RemoveRange(0, overdue.Count);
            if (queue.Waiting.Count == 0 || queue.Keys.Count > KeptKeysMax)
            {
                DropKeys(queue);
            }

            queue.Waiting.ForEach(entry => Claim(queue, entry.Call));
            next = queue.TakeNext();
        }

        overdue.ForEach(static entry => entry.Call.Fail(RegisterFailure.TooManyRequests));
        if (next.Count == 0)
        {
            return;
        }

        var running = next[0].Call;
        if (next.Count == 1)
        {
            running.WhenEnded = () => EndIfEmpty(queue);
        }
        else
        {
            running = new PartsCall(ExecParts.Join(next.ConvertAll(static entry => entry.Call.Parts)), heavy: []);
            running.WhenEnded = () => Answer(queue, next, running);
        }

        running.Waited = time.GetElapsedTime(next[0].Since);
        running.WhenFree = () => RunNext(queue);
        node.Submit(running);
    }

    private bool IsOverdue(Entry entry) => time.GetElapsedTime(entry.Since) > delayMax;

    private void Claim(ExecQueue queue, PartsCall call)
    {
        foreach (var key in call.Keys)
        {
            if (_queues.TryAdd(key, queue))
            {
                queue.Keys.Add(key);
            }
        }
    }

    private void DropKeys(ExecQueue queue)
    {
        queue.Keys.ForEach(key => _queues.Remove(key));
        queue.Keys.Clear();
    }

    private readonly record struct Entry(PartsCall Call, long Since);

    private sealed class ExecQueue
    {
        /// <summary>Oldest first.</summary>
        public List<Entry> Waiting { get; private set; } = [];

        public List<ReadOnlyMemory<byte>> Keys { get; } = [];

        /// <summary>The most calls of the next transaction.</summary>
        public int CallsMax { get; set; } = SharedMax;

        /// <summary>Takes the oldest calls that fit into one transaction. Its answers have one protocol.</summary>
        public List<Entry> TakeNext()
        {
            List<Entry> next = [];
            List<Entry> later = [];
            var commands = 0;
            var bytes = 0;
            foreach (var entry in Waiting)
            {
                var parts = entry.Call.Parts;
                if (next.Count < CallsMax && parts.Protocol == Waiting[0].Call.Parts.Protocol
                    && commands + CommandsMax <= SharedCommandsMax && bytes + BytesMax <= Transaction.BytesMax)
                {
                    next.Add(entry);
                    commands += parts.Commands.Count;
                    bytes += BytesOf(entry.Call);
                }
                else
                {
                    later.Add(entry);
                }
            }

            Waiting = later;
            CallsMax = Math.Min(SharedMax, 2 * CallsMax);
            return next;
        }
    }
}
