using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Apply;

/// <summary>The requests of clients that wait for commands of this node's session.</summary>
internal sealed class PendingCommands
{
    private readonly SequenceRing<CommandRequest?> _ring = new();
    private ulong _end = 1;

    /// <summary>Every command below this number is answered.</summary>
    public ulong AnsweredBelow { get; private set; } = 1;

    public void Add(ulong sequence, CommandRequest request)
    {
        Check.That(sequence == _end && sequence - AnsweredBelow < SessionTable.Window);
        _ring.Reserve(AnsweredBelow, sequence + 1);
        _ring[sequence] = request;
        _end = sequence + 1;
    }

    public bool Waits(ulong sequence) =>
        sequence >= AnsweredBelow && sequence < _end && _ring[sequence] is not null;

    public CommandRequest? Find(ulong sequence) => Waits(sequence) ? _ring[sequence] : null;

    /// <summary>Takes the request out, if it still waits.</summary>
    public bool TryTake(ulong sequence, out CommandRequest request)
    {
        request = null!;
        if (!Waits(sequence))
        {
            return false;
        }
        request = _ring[sequence]!;
        _ring[sequence] = null;
        while (AnsweredBelow < _end && _ring[AnsweredBelow] is null)
        {
            AnsweredBelow++;
        }
        return true;
    }

    /// <summary>Fails each request whose command is settled but whose outcome this node does not know.</summary>
    public void FailSettled(Func<ulong, bool> isSettled, Failure failure)
    {
        for (var sequence = AnsweredBelow; sequence < _end; sequence++)
        {
            if (Waits(sequence) && isSettled(sequence) && TryTake(sequence, out var request))
            {
                request.Fail(failure);
            }
        }
    }

    /// <summary>Fails all pending commands and restarts the numbering, for a new session.</summary>
    public void Restart(Failure failure)
    {
        for (var sequence = AnsweredBelow; sequence < _end; sequence++)
        {
            var request = _ring[sequence];
            _ring[sequence] = null;
            request?.Fail(failure);
        }
        _ring.Clear();
        AnsweredBelow = 1;
        _end = 1;
    }
}
