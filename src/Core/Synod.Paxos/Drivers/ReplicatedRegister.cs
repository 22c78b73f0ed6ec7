using Synod.Paxos.Registers;

namespace Synod.Paxos.Drivers;

/// <summary>
/// One member of a CASPaxos register: one value that any member can change, without a log and without a leader. The
/// value begins empty. Each request takes two round trips.
/// </summary>
public sealed class ReplicatedRegister : Driver
{
    private readonly OwnChanges _changes;

    /// <summary>These messages leave when <see cref="_state"/> is stored.</summary>
    private readonly Queue<(NodeId Receiver, object Message)> _held = new();
    private readonly Queue<Reply> _replies = new();
    private RegisterState _state;
    private RegisterState _stored;

    /// <summary>Starts the member that a store belongs to.</summary>
    /// <param name="store">A store that <see cref="Driver.Format"/> has prepared.</param>
    /// <param name="transport">The connection to the other members.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="InvalidOperationException">The store is empty, or belongs to a log.</exception>
    /// <exception cref="FormatException">A record is damaged, or is from a later release.</exception>
    public ReplicatedRegister(IRecordStore store, ITransport transport, DriverOptions? options = null)
        : base(store, transport, options)
    {
        foreach (var record in Store.TakeRecovered())
        {
            _stored = record as RegisterState? ?? throw MemberStore.OfOtherKind();
        }
        _state = _stored;
        _changes = new OwnChanges(Self, Cluster, Options, Broadcast);
    }

    /// <summary>Replaces the value atomically, at most once.</summary>
    /// <param name="change">
    /// Computes the next value, of at most <see cref="Driver.ValueBytesMax"/> bytes, from the present one. It must have
    /// no other effect, because it can run several times. Only one of its results takes effect. An exception fails only
    /// this request.
    /// </param>
    /// <param name="ended">Is called once, with the new value or a failure.</param>
    /// <exception cref="InvalidOperationException">Too many requests are open, or the driver has stopped.</exception>
    public void Change(Func<Value, Value> change, Action<Outcome> ended)
    {
        ArgumentNullException.ThrowIfNull(change);
        Submit(request => _changes.Add(request, change), ended);
    }

    /// <summary>Reads the value, with every change that was done before this call, on any member.</summary>
    /// <param name="ended">Is called once, with the value or a failure.</param>
    /// <exception cref="InvalidOperationException">Too many requests are open, or the driver has stopped.</exception>
    public void Read(Action<Outcome> ended) => Submit(request => _changes.Add(request, change: null), ended);

    private protected override void Step(NodeId sender, object message)
    {
        ContentChecks.OfRegister(message);
        switch (message)
        {
            case Prepare prepare when prepare.Ballot.Node == sender && IsWithinReach(prepare.Ballot):
                Answer(sender, prepare);
                break;
            case Accept accept when accept.Ballot.Node == sender && IsWithinReach(accept.Ballot) && accept.Next.IsNone:
                Answer(sender, accept);
                break;
            case Reply reply when reply.AcceptedBallot == reply.Ballot:
                break; // It answers a copy of a Prepare that has arrived after the Accept.
            case Reply reply when reply.From == sender && IsWithinReach(reply.Promised):
                _replies.Enqueue(reply);
                break;
            default:
                throw new FormatException($"A register cannot use this {message.GetType()}.");
        }
    }

    private protected override bool Finish()
    {
        while (_replies.TryDequeue(out var reply))
        {
            _changes.Step(Now, Draw, reply);
        }
        _changes.Continue(Now, _state);
        StoreState();
        while (_held.TryDequeue(out var held))
        {
            if (held.Receiver == Self)
            {
                _replies.Enqueue((Reply)held.Message);
            }
            else
            {
                Links.Send(held.Receiver, held.Message);
            }
        }
        return _replies.Count > 0;
    }

    /// <summary>Otherwise one bad number could use up all ballots.</summary>
    private bool IsWithinReach(Ballot ballot) => ballot.Round <= _state.Promised.Round + Ballot.RoundLeapMax;

    /// <summary>
    /// The own acceptor is first, so a ballot is in the store before it leaves. Otherwise the next life could use it
    /// again for another value.
    /// </summary>
    private void Broadcast(object message)
    {
        Answer(Self, message);
        foreach (var voter in Cluster.Voters.Where(voter => voter != Self))
        {
            _held.Enqueue((voter, message));
        }
    }

    /// <summary>Passes a Prepare or an Accept to this member's acceptor.</summary>
    private void Answer(NodeId proposer, object message)
    {
        var before = _state;
        var reply = message is Prepare prepare
            ? before.Step(Self, prepare, out _state)
            : before.Step(Self, (Accept)message, out _state);
        _held.Enqueue((proposer, reply));
    }

    private void StoreState()
    {
        if (_state == _stored)
        {
            return;
        }
        if (Store.IsSnapshotDue)
        {
            Store.Replace([_state]);
        }
        else
        {
            Store.Append([_state]);
        }
        _stored = _state;
    }
}
