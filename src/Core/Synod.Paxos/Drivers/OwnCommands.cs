using Synod.Paxos.Multi;

namespace Synod.Paxos.Drivers;

/// <summary>Numbers this member's commands, and sends each one to the leader until its request has ended.</summary>
internal sealed class OwnCommands(Replica replica, ReplicaOutput output, ulong life, DriverOptions options)
{
    private sealed class Numbered(Request request, ulong sequence, Value bytes)
    {
        public readonly Request Request = request;
        public readonly ulong Sequence = sequence;
        public readonly Value Bytes = bytes;
        public CommandDelivery Delivery;
    }

    private readonly Queue<(Request Request, Value Command)> _waiting = new();
    private readonly List<Numbered> _numbered = [];
    private ulong _next = 1;

    public bool CanNumber =>
        _waiting.TryPeek(out var first) && FitsIntoBurst(first.Command) && _next - AnsweredBelow < SessionWindow.Length;

    private ulong AnsweredBelow => _numbered.Count > 0 ? _numbered[0].Sequence : _next;

    public void Add(Request request, Value command) => _waiting.Enqueue((request, command));

    public void Send(Instant now)
    {
        // A request that has ended as "not done" must never be sent.
        _numbered.RemoveAll(static each => each.Request.HasEnded);
        while (CanNumber)
        {
            var (request, command) = _waiting.Dequeue();
            if (!request.HasEnded)
            {
                var bytes = PaxosCodec.Encode(new NumberedCommand(replica.Self, life, _next, AnsweredBelow, command));
                _numbered.Add(new Numbered(request, _next, new Value(bytes)));
                _next++;
            }
        }
        foreach (var each in _numbered)
        {
            if (each.Delivery.IsDue(now, replica.LeaderBallot, replica.IsLeading) && GiveToLeader(now, each.Bytes))
            {
                each.Delivery.MarkSent(now, replica.LeaderBallot, options.RepeatInterval);
                each.Request.MayTakeEffect = true;
            }
        }
    }

    /// <summary>A command has run. It may be that of another member, or of an earlier life.</summary>
    public void Applied(NumberedCommand command, Value result)
    {
        var place = command.Node == replica.Self && command.Life == life
            ? _numbered.FindIndex(each => each.Sequence == command.Sequence)
            : -1;
        if (place >= 0)
        {
            _numbered[place].Request.Succeed(result);
            _numbered.RemoveAt(place);
        }
    }

    /// <summary>A peer's snapshot contains the effects of commands, but not their results.</summary>
    public void FailSettled(AppliedState state)
    {
        foreach (var each in _numbered.Where(each => state.IsSettled(replica.Self, life, each.Sequence)))
        {
            each.Request.Fail("This member has caught up from a snapshot, which does not contain the result.");
        }
    }

    private bool FitsIntoBurst(Value command) => _numbered.Count < ReplicatedLog.BurstCommandsMax
        && _numbered.Sum(static each => each.Bytes.Length) + command.Length <= ReplicatedLog.BurstBytesMax;

    private bool GiveToLeader(Instant now, Value command) => replica.IsLeading
        ? replica.Propose(now, command, output) == Proposal.Taken
        : replica.ForwardToLeader(now, command, output) != NodeId.None;
}
