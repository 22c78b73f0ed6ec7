using Synod.Api.Redis.Connections;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>
/// Queues the EXECs of this node that need the keys of a running one. They would wait for its locks anyway, and then
/// share one transaction, in the order of their arrival. Any thread may call it.
/// </summary>
internal sealed class ExecQueues(IRegisterNode node, TimeProvider time)
{
    /// <summary>A further EXEC waits in the registers, for its own locks.</summary>
    private const int QueuedMax = 64;

    /// <summary>A larger EXEC runs alone, so that a full queue stays within the limits of one transaction.</summary>
    private const int CommandsMax = 32;
    private const int BytesMax = Transaction.BytesMax / QueuedMax;

    private readonly Lock _gate = new();

    /// <summary>By the keys of the running and the waiting calls. A key leads to the first queue that had it.</summary>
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
        && call.Parts.Commands.Sum(static each => each.Bytes.Length) <= BytesMax;

    /// <summary>A refusal or a limit can concern only one of the calls, or only their sum.</summary>
    private void Answer(List<PartsCall> calls, PartsCall shared)
    {
        var first = 0;
        foreach (var call in calls)
        {
            if (shared.Answers is { } answers)
            {
                call.Commit(answers[first..(first + call.Parts.Commands.Count)]);
                first += call.Parts.Commands.Count;
            }
            else if (shared.Failure is { } failure && BatchTransaction.ConcernsAll(failure))
            {
                call.Fail(failure);
            }
            else
            {
                node.Submit(call);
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
                var begun = new ExecQueue(call.Parts.Protocol);
                Claim(begun, call);
                call.WhenFree = () => RunNext(begun);
                return false;
            }
            if (queue.Waiting.Count == QueuedMax || queue.Protocol != call.Parts.Protocol)
            {
                return false;
            }
            queue.Waiting.Add((call, time.GetTimestamp()));
            Claim(queue, call);
            return true;
        }
    }

    /// <summary>A transaction ends two rounds after its answers, so the next calls of its clients join.</summary>
    private void RunNext(ExecQueue queue)
    {
        List<PartsCall> calls = [];
        List<PartsCall> overdue = [];
        lock (_gate)
        {
            foreach (var (call, since) in queue.Waiting)
            {
                (time.GetElapsedTime(since) > PromptRegisters.DelayMax ? overdue : calls).Add(call);
            }
            queue.Waiting.Clear();
            queue.Keys.ForEach(key => _queues.Remove(key));
            queue.Keys.Clear();
            calls.ForEach(call => Claim(queue, call));
        }
        overdue.ForEach(static call => call.Fail(RegisterFailure.TooManyRequests));
        if (calls.Count == 0)
        {
            return;
        }
        var shared = new PartsCall(ExecParts.Join(calls.ConvertAll(static call => call.Parts)), heavy: []);
        shared.WhenEnded = () => Answer(calls, shared);
        shared.WhenFree = () => RunNext(queue);
        node.Submit(shared);
    }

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

    /// <param name="Protocol">The answers of one transaction have one version of the protocol.</param>
    private sealed record ExecQueue(int Protocol)
    {
        public List<(PartsCall Call, long Since)> Waiting { get; } = [];

        public List<ReadOnlyMemory<byte>> Keys { get; } = [];
    }
}
