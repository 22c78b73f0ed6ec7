using System.Collections.Concurrent;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>
/// Carries an operator's request to the <see cref="OwnDrain"/> of any member, because that one may have no client
/// address. Any thread may use it.
/// </summary>
internal sealed class Drains(StoreContext context, OwnDrain own) : IAsyncDisposable
{
    /// <summary>A repeated request gets its old answer. Otherwise it could revert a later one.</summary>
    private const int AnswersKept = 64;

    private static readonly TimeSpan RepeatEvery = TimeSpan.FromMilliseconds(250);

    private readonly Machine _machine = context.Machine;
    private readonly ProofLinks _links = context.Links.Proofs;
    private readonly Loops _loops = new(context.Machine, e => context.Fault.ThreadFailed("drains", e));

    /// <summary>One for each open request of a page, whose number is limited.</summary>
    private readonly ConcurrentDictionary<ulong, DrainResult> _asked = new();
    private readonly Queue<DrainAnswer> _answers = new();
    private (ulong Number, Task<DrainResult> Result)? _running;

    public void Start() => _loops.Start(RunAsync);

    public async Task<DrainResult> RequestAsync(NodeId member, bool isUndo)
    {
        if (!context.Hears(member))
        {
            return DrainResult.Down;
        }
        var request = new DrainRequest(_machine.NextRandom(), isUndo);
        var end = _machine.Now + own.TimeMax;
        _asked[request.Number] = DrainResult.Silent;
        try
        {
            while (_asked[request.Number] == DrainResult.Silent && _machine.Now < end)
            {
                _links.SendIfLinked(member, request);
                await _machine.DelayAsync(RepeatEvery);
            }
            return _asked[request.Number];
        }
        finally
        {
            _asked.TryRemove(request.Number, out _);
        }
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _links.HasDrainWork.WaitAsync(stop);
            if (_running is { Result.IsCompleted: true } ended)
            {
                _running = null;
                _answers.Enqueue(new DrainAnswer(ended.Number, await ended.Result));
            }
            if (_answers.Count > AnswersKept)
            {
                _answers.Dequeue();
            }
            while (_links.DrainInbox.TryTake(out var arrived))
            {
                Take(arrived.From, arrived.Packet, stop);
            }
        }
    }

    private void Take(NodeId from, ProofPacket packet, CancellationToken stop)
    {
        if (packet is DrainAnswer answer)
        {
            _asked.TryUpdate(answer.Number, answer.Result, DrainResult.Silent);
        }
        else if (_answers.FirstOrDefault(each => each.Number == packet.Number) is { } known)
        {
            _links.Send(from, known);
        }
        else if (packet is DrainRequest request && _running is null)
        {
            var result = own.RunAsync(request.IsUndo, stop);
            _running = (request.Number, result);
        }
    }
}
