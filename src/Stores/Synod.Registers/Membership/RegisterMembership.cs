using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Deletion;
using Synod.Registers.Messages;
using Synod.Registers.Requests;
using Synod.Registers.Storage;
using Synod.Registers.Transactions;

namespace Synod.Registers.Membership;

/// <summary>
/// Changes the configuration of a node. The node answers nobody until the change is durable. Otherwise it could take part
/// in the old configuration again after a restart.
/// </summary>
internal sealed class RegisterMembership(
    RegisterEnvironment environment, RegisterOptions options, IChangeFunction function, RegisterStorage storage,
    RegisterAcceptor acceptor, RequestInbox inbox, RegisterCounters counters)
{
    private readonly SplitMix64 _draws = new(environment.Seed);
    private readonly List<PeerEvent> _linksUp = [];
    private readonly WatchedKeys _watches = new();
    private readonly EarlyPackets _early = new();
    private BallotSource? _ballots;
    private Configuration _members = null!;
    private Configuration? _previous;
    private Configuration? _configuration;
    private ulong _durableAfter;
    private ParkedRequests? _parked;

    /// <summary>Has the answers of the last actor that waited for the disk; null unless the node switches.</summary>
    private PacketOutbox? _lastOutbox;
    private RescanProgress _progress;
    private bool _isActorNew;
    private bool _hasEndedRescan;

    /// <summary>Processes packets and requests; null before the node has a configuration, and while it changes.</summary>
    public RegisterActor? Actor { get; private set; }

    /// <summary>The transactions of this node. They continue under each configuration.</summary>
    public TransactionExchange Transactions { get; } = new(options, acceptor, inbox, counters);

    /// <summary>The shared objects of the actor; null if there is no actor.</summary>
    public RegisterContext? Context { get; private set; }

    /// <summary>Whether the node has a configuration and is a member in it.</summary>
    public bool IsMember => _members?.IsVoter(environment.Self) == true;

    /// <summary>Whether requests wait until a new configuration is durable, also one that removes this node.</summary>
    public bool IsSwitching => _parked is not null;

    /// <summary>How far the newest change has come.</summary>
    public RescanProgress Progress => Actor?.Rescan.Progress ?? _progress;

    /// <summary>Adopts a configuration; see <see cref="RegisterNode.Configure"/>.</summary>
    public bool TryAdopt(Configuration next, Configuration? previous)
    {
        var state = storage.Records.Membership;
        if (next.Number < state.Adopted)
        {
            return false;
        }
        var isNew = next.Number > state.Adopted;
        // The first configuration needs no record: without one, the node has not taken part in a later one.
        var needsRecord = isNew && (previous is not null || next.Number > 1);
        if (previous is null)
        {
            state = state with { Rewritten = next.Number };
        }
        else if (isNew && next.IsVoter(environment.Self) && !previous.IsVoter(environment.Self))
        {
            // A member that was removed has missed deletions, and would bring the deleted registers back.
            Check.That(state.Adopted == 0 && storage.Table.Count == 0);
        }
        if (needsRecord)
        {
            state = state with { Adopted = next.Number, RefusedUpTo = acceptor.HighestRound };
            Record(state);
        }
        _members = next;
        _previous = previous;
        var isRewritten = previous is null || state.Rewritten >= next.Number;
        _progress = new RescanProgress(next.Number, IsComplete: previous is null, 0, 0);
        Switch(isRewritten ? next : MembershipChange.Combine(previous!, next));
        return true;
    }

    /// <summary>Takes a LinkUp or a LinkDown.</summary>
    public void SetLink(PeerEvent link)
    {
        _linksUp.RemoveAll(up => up.From == link.From);
        if (link.Kind == PeerEventKind.LinkUp)
        {
            _linksUp.Add(link);
        }
        Actor?.SetLink(link);
    }

    /// <summary>Takes a packet of a peer.</summary>
    public void TakePacket(in PeerEvent packet)
    {
        if (Actor is null)
        {
            _early.Add(packet);
        }
        else if (EarlyPackets.IsAfter(packet.Frame, _members.Number))
        {
            counters.PacketsRefused++;
            _early.Add(packet);
        }
        else
        {
            Actor.TakePacket(packet.From, packet.Lane, packet.Frame);
        }
    }

    /// <summary>Continues a change of the configuration that is durable, or ends one that is complete.</summary>
    public void Turn()
    {
        if (Actor?.Rescan.CompleteAt is { } round)
        {
            (_progress, _hasEndedRescan) = (Actor.Rescan.Progress, true);
            Record(new MembershipState(_members.Number, round, _members.Number));
            Switch(_members);
        }
        if (_configuration is not null && _durableAfter <= storage.Records.PersistedUpTo)
        {
            Begin(_configuration);
        }
        if (_isActorNew)
        {
            _isActorNew = false;
            foreach (var packet in _early.TakeAll())
            {
                TakePacket(packet);
            }
        }
    }

    private void Record(in MembershipState state)
    {
        _durableAfter = storage.Records.AddMembership(state);
        acceptor.RefuseUpTo(state.RefusedUpTo);
    }

    private void Switch(Configuration configuration)
    {
        _parked ??= new ParkedRequests();
        Actor?.Park(_parked);
        _lastOutbox ??= Context?.Outbox;
        (Actor, Context, _configuration) = (null, null, configuration);
        Transactions.Serving = null;
        if (_durableAfter <= storage.Records.PersistedUpTo)
        {
            Begin(configuration);
        }
    }

    private void Begin(Configuration configuration)
    {
        _configuration = null;
        // To the protocol these answers are only late. Without them, their requests would wait for a timer.
        _lastOutbox?.Flush();
        _lastOutbox?.Release(storage.Records.PersistedUpTo);
        _lastOutbox = null;
        var parked = _parked!;
        _parked = null;
        var self = environment.Self;
        if (!configuration.IsVoter(self))
        {
            Fail(parked, RegisterFailure.NotServing); // The node is in neither configuration.
            return;
        }
        _ballots ??= new BallotSource(
            new BallotCounter(self, configuration.IncarnationOf(self), storage.Mark), storage.Records,
            environment.RoundMin());
        storage.Records.Configuration = configuration.Number;
        Context = new RegisterContext(
            self, options, configuration, _members, acceptor, _ballots, storage.Expiries, inbox, environment.Peers,
            new PacketOutbox(environment.Peers, self, configuration, acceptor.Horizons), _draws, counters, _watches,
            Transactions)
        {
            Now = acceptor.Now,
            IsGateOpen = environment.IsGateOpen,
            Slice = new TurnSlice(environment.Clock),
            Previous = _previous,
            FollowsRescan = _hasEndedRescan,
        };
        Context.Outbox.Release(storage.Records.PersistedUpTo);
        Actor = new RegisterActor(Context, function, _progress);
        _linksUp.ForEach(Actor.SetLink);
        if (IsMember)
        {
            Transactions.Serving = (Actor, Context);
            Actor.Take(parked);
        }
        else
        {
            Fail(parked, RegisterFailure.NotServing);
        }
        _isActorNew = true;
    }

    private void Fail(ParkedRequests parked, RegisterFailure failure)
    {
        foreach (var (_, _, change) in parked.Changes)
        {
            inbox.Fail(
                change.Request!, change.MayHaveHappened ? RegisterFailure.Unknown : failure);
        }
        parked.Reads.ForEach(read => inbox.Fail(read, failure));
        Transactions.Stop(failure);
    }

    /// <summary>Ends all requests in progress, because the node stops.</summary>
    public void Stop()
    {
        Actor?.Stop();
        FailParked(RegisterFailure.NotServing);
        Transactions.Stop(RegisterFailure.NotServing);
    }

    /// <summary>Ends the requests that wait for the next configuration.</summary>
    public void FailParked(RegisterFailure failure)
    {
        if (_parked is { } parked)
        {
            _parked = new ParkedRequests();
            Fail(parked, failure);
        }
    }
}
