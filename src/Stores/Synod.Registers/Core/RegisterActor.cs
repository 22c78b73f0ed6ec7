using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;
using Synod.Registers.Messages;
using Synod.Registers.Queues;
using Synod.Registers.Reads;
using Synod.Registers.Repair;
using Synod.Registers.Requests;
using Synod.Registers.Scans;
using Synod.Registers.Transactions;

namespace Synod.Registers.Core;

/// <summary>Processes the packets and requests for a node's registers while one configuration is in force.</summary>
internal sealed class RegisterActor
{
    /// <summary>
    /// The most expired registers that this node removes at the same time. Many can expire together, and clients must
    /// not wait for all of them.
    /// </summary>
    private const int RemovalsMax = 256;

    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time after which an expired register that still exists is removed again, now by every node. Clients do not
    /// wait for it, because a read removes an expired register too.
    /// </summary>
    private static readonly TimeSpan ExpiryRetry = TimeSpan.FromSeconds(2);

    private readonly RegisterContext _context;
    private readonly ChangeRounds _rounds;
    private readonly ReadExchange _reads;
    private readonly ScanExchange _scans;
    private readonly TombstoneRemoval _removal;
    private readonly AgeRecording _ageRecording;
    private readonly DatingPass _dating;
    private readonly PacketReader _packets;
    private readonly Action _removalEnded;
    private int _removals;

    public RegisterActor(RegisterContext context, IChangeFunction function, RescanProgress progress)
    {
        _context = context;
        var places = new WaitingPlaces(
            context.Options.ForwardPatience, context.Owners.TimeOfRequest,
            (node, since) => node != context.Self
                && context.Silence.IsSilent(node, since, context.Options.ResendAfter));
        var application = new ChangeApplication(context, function, places);
        context.Horizons.KeepOnly(context.Configuration);
        _rounds = new ChangeRounds(context, application);
        _reads = new ReadExchange(context, application, _rounds);
        _scans = new ScanExchange(context, _reads);
        _removal = new TombstoneRemoval(context, _rounds);
        Rescan = new RegisterRescan(context, _rounds, _scans, progress);
        CatchUp = new RegisterCatchUp(context, _rounds);
        // A node that leaves is not asked. The bounds of members that have completed the change ignore its counts.
        context.Acceptor.AgeCatchUps = [.. context.Members.Voters
            .Where(peer => peer != context.Self && context.IsMember).Select(peer => new AgeCatchUp(context, peer))];
        _ageRecording = new AgeRecording(context);
        _dating = new DatingPass(context);
        _packets = new PacketReader(context, _rounds, _reads, _scans, _removal, Rescan, CatchUp);
        _removalEnded = () => _removals--;
    }

    /// <summary>Writes all registers again after a change of members.</summary>
    public RegisterRescan Rescan { get; }

    /// <summary>Fetches the changes that this node has missed.</summary>
    public RegisterCatchUp CatchUp { get; }

    /// <summary>Takes a LinkUp or a LinkDown.</summary>
    public void SetLink(PeerEvent link)
    {
        _context.Peers.SetLink(link);
        _context.Memory.SetLink(link);
        _context.Owners.SetLink(link.From);
        if (link.Kind == PeerEventKind.LinkUp)
        {
            _rounds.DiscardPrepared(); // The peer may have restarted. Then it refuses these ballots.
            CatchUp.Request();
        }
        else
        {
            _rounds.TakeBack(link.From);
            _context.Transactions.LinkDown();
        }
    }

    /// <summary>Takes a packet of a peer.</summary>
    public void TakePacket(NodeId from, PeerLane lane, ReadOnlyMemory<byte> packet)
    {
        _context.Peers.Heard(_context.Now, from);
        if (PacketStart.KindOf(packet.Span) != PacketKind.Registers || !_packets.TryDeliver(from, lane, packet))
        {
            _context.Counters.PacketsRefused++;
            _context.Links.Refuse(
                from, "malformed packet (registers): the peer speaks another format or the network damaged it");
        }
    }

    /// <summary>Starts a client's request.</summary>
    public void Take(RegisterRequest request)
    {
        request.Arrival ??= _context.Now;
        switch (request)
        {
            case ChangeRequest change:
                // So its ballot is above the next horizon, also if a busier node has drawn that.
                var sequence = _context.Ballots.Next(Ballot.None with { Round = _context.Acceptor.HighestRound }).Round;
                _rounds.Add(change.Key, KeyHash.Of(change.Key.Span), new PendingChange
                {
                    Request = change,
                    Change = change.Change,
                    Id = new ChangeId(_context.Self, _context.Incarnation, sequence),
                    IsStep = change.IsOfTransaction,
                    Arrival = request.Arrival.Value,
                    RisesBefore = _context.Horizons.Rises,
                    Deadline = change.Deadline ?? _context.Now + _context.Options.TimeoutOf(change),
                });
                break;
            case ReadRequest { Walk: { } walk } known when walk.TryRead(known.Key) is { } state:
                _context.Inbox.End(known, state);
                break;
            case ReadRequest read:
                var hash = KeyHash.Of(read.Key.Span);
                if (read is WatchRequest { AwaitedTransaction: null } watch)
                {
                    _context.Watches.Add(hash, watch, _context.Horizons.Rises);
                }
                _reads.Add(read, hash);
                break;
            case SnapshotRequest snapshot:
                _reads.Snapshots.Add(snapshot);
                break;
            case TransactionRequest transaction:
                _context.Transactions.Add(transaction);
                break;
            case TraceRequest trace:
                _context.Transactions.Traces.Add(_context, trace);
                break;
            case VisitRequest visit:
                _context.Inbox.End(visit, _context.Acceptor.Run(visit));
                break;
            case ScanRequest { Shortcut: not null } scan:
                _scans.OfCopy.Add(scan);
                break;
            case ScanRequest scan:
                _scans.Add(scan);
                break;
            default:
                Check.Fail($"request {request.GetType().Name}");
                break;
        }
    }

    /// <summary>Continues requests that were in progress under the previous configuration.</summary>
    public void Take(ParkedRequests parked)
    {
        foreach (var (key, hash, change) in parked.Changes)
        {
            _rounds.Add(key, hash, change);
        }
        parked.Reads.ForEach(Take);
    }

    /// <summary>Ends all work, so that another configuration can begin.</summary>
    public void Park(ParkedRequests parked)
    {
        _scans.Park(parked);
        _reads.Park(parked);
        _rounds.Park(parked);
        _removal.Stop();
    }

    /// <summary>Does all work that is possible now.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant Turn(ulong persistedUpTo)
    {
        if (_context.IsMember)
        {
            Expire();
        }
        _context.Memory.Turn();
        _context.Owners.Turn();
        if (_context.Horizons.TryTakeRaised())
        {
            MessageWriter.Horizons(_context.Outbox.Begin(), _context.Horizons.State);
            _context.Outbox.SendToOthers(after: 0);
        }
        _removal.Turn();
        Rescan.Turn(persistedUpTo);
        CatchUp.Turn(persistedUpTo);
        _scans.Turn(persistedUpTo);
        _reads.Turn(persistedUpTo);
        _rounds.Turn(persistedUpTo);
        _ageRecording.Turn(persistedUpTo);
        var next = _context.Memory.Next;
        foreach (var ages in _context.Acceptor.AgeCatchUps)
        {
            ages.Turn();
            next = Instant.Min(next, ages.Next);
        }
        _context.Outbox.Flush();
        _context.Counters.PacketsDropped += _context.Outbox.TakeDropped();
        next = Instant.Min(next, Instant.Min(_rounds.Next, _reads.Next));
        next = Instant.Min(next, Instant.Min(_scans.Next, _removal.Next));
        var expiryAt = Instant.Min(_context.Expiries.Next, _dating.Next);
        return Instant.Min(
            Instant.Min(next, Instant.Min(Rescan.Next, CatchUp.Next)),
            _context.IsMember && _removals < RemovalsMax ? expiryAt : Instant.Never);
    }

    /// <summary>Ends every request in progress.</summary>
    public void Stop()
    {
        _scans.Stop();
        _reads.Stop();
        _rounds.Stop();
    }

    /// <summary>
    /// Proposes the removal of registers that have expired. The owner of a key does so first. The other nodes
    /// follow if the register still exists later.
    /// </summary>
    private void Expire()
    {
        while (_removals < RemovalsMax && _context.Expiries.TryTakeExpired(
            _context.Now, ExpiryRetry, out var key, out var hash, out var isFirst))
        {
            if (!isFirst || _context.Owners.Of(hash) == _context.Self)
            {
                BeginRound(key, hash);
            }
        }
        while (_removals < RemovalsMax && _dating.TryTake(out var undated))
        {
            BeginRound(undated.Key, undated.Hash);
        }
    }

    private void BeginRound(ReadOnlyMemory<byte> key, ulong hash)
    {
        _removals++;
        _rounds.Add(key, hash, new PendingChange
        {
            Request = new ExpiredRegister(key, _removalEnded),
            Deadline = _context.Now + RemovalTimeout,
        });
    }
}
