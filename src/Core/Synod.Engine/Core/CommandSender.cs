using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Core;

/// <summary>
/// Sends this node's commands to the leader. It opens the session and numbers the commands. It sends unanswered
/// commands again when the leader changes, and gives a command up when its client has waited too long.
/// </summary>
internal sealed class CommandSender(
    NodeOptions options, LogHost host, SessionBoard board, SplitMix64 draws, ReadOnlyMemory<byte> about)
{
    private const int ResendMax = 512;

    private static readonly TimeSpan RetryScan = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long a command waits behind a full backlog. With the next scan, its client is refused within a second, and
    /// still has the time to try again or elsewhere.
    /// </summary>
    private static readonly TimeSpan RoomPatience = TimeSpan.FromMilliseconds(800);

    private readonly record struct Unnumbered(CommandRequest Request, Instant Since);

    private readonly Outstanding _outstanding = new(options.OutstandingMax);
    private readonly Queue<Unnumbered> _unnumbered = new();
    private readonly ByteBlocks _blocks = new();

    /// <summary>The bytes of the commands in <see cref="_unnumbered"/>, so 0 while it is empty.</summary>
    private long _unnumberedBytes;
    private ulong _session;
    private Instant _openAgainAt;
    private Ballot _openedUnder;
    private Instant _retryAt;
    private Instant _expireAt;
    private long _givenUp;

    /// <summary>Commands given up because no outcome was known in time. May be read from any thread.</summary>
    public long GivenUp => Volatile.Read(ref _givenUp);

    /// <summary>The number of commands that wait or are in progress.</summary>
    public int Count => _unnumbered.Count + _outstanding.Count;

    /// <summary>How many commands have come and ended in this session. Other threads get an estimate.</summary>
    public (ulong Asked, ulong Ended) Numbers =>
        (_outstanding.Next - 1 + (ulong)_unnumbered.Count, _outstanding.First - 1);

    /// <summary>The bytes of these commands.</summary>
    public long Bytes => _unnumberedBytes + _outstanding.Bytes;

    /// <summary>Whether no commands are sent, because the state machine is too far behind.</summary>
    public bool IsHeld { get; set; }

    /// <summary>
    /// Whether the next command can get a number and be sent. Until then it waits in the queue, where it can time out.
    /// </summary>
    private bool MayNumber => _session != 0 && _outstanding.HasRoom && host.CanTakeInput && !IsHeld;

    /// <summary>Whether another request may be taken.</summary>
    public bool HasRoom => Count < options.OutstandingMax;

    public void Add(CommandRequest request, Instant now, ApplyBatch batch)
    {
        var prefixBytes = CommandEnvelope.Length + (request.Client is null ? 0 : ClientCommandId.Length);
        if (request.Command.Length > host.CommandBytesMax - prefixBytes)
        {
            request.Fail(Failure.LimitExceeded); // No leader would accept it.
            return;
        }
        if (_unnumbered.Count > 0 || !MayNumber)
        {
            _unnumbered.Enqueue(new Unnumbered(request, now));
            _unnumberedBytes += request.Command.Length;
        }
        else
        {
            Number(request, now, now, batch);
        }
    }

    /// <summary>One turn. Called before the replica ends its turn.</summary>
    public void Turn(Instant now, ApplyBatch batch)
    {
        KeepSession(now);
        _outstanding.Answered(board.AnsweredBelow);
        while (MayNumber && TryDequeue(out var waiting))
        {
            Number(waiting.Request, waiting.Since, now, batch);
        }
        if (now >= _retryAt)
        {
            _retryAt = now + RetryScan;
            SendSilent(now);
        }
        if (now >= _expireAt)
        {
            _expireAt = now + RetryScan;
            Expire(now, batch);
        }
    }

    /// <summary>There is a new leader: all unanswered commands are sent to it.</summary>
    public void LeaderChanged(Instant now)
    {
        _openAgainAt = default;
        var (leader, leads, undelayed) = (host.LeaderBallot, host.IsLeading, BeforeDelay(now));
        for (var sequence = _outstanding.First; sequence < _outstanding.Next; sequence++)
        {
            if (_outstanding.NeedsSending(sequence, undelayed, leader, leads))
            {
                Send(sequence, now);
            }
        }
    }

    /// <summary>The node stops. Fails the requests without a number, because they were never sent.</summary>
    public void Stop()
    {
        while (TryDequeue(out var waiting))
        {
            waiting.Request.Fail(Failure.NotServing);
        }
    }

    private bool TryDequeue(out Unnumbered waiting)
    {
        if (!_unnumbered.TryDequeue(out waiting))
        {
            return false;
        }
        _unnumberedBytes -= waiting.Request.Command.Length;
        Check.That(_unnumbered.Count > 0 || _unnumberedBytes == 0);
        return true;
    }

    /// <summary>
    /// When the next turn is due. Regular turns are necessary while commands wait or no session is open.
    /// </summary>
    public Instant Next(Instant now) => Count > 0 || _session == 0 ? now + RetryScan : Instant.Never;

    private void KeepSession(Instant now)
    {
        var session = board.Session;
        if (session == _session && session != 0)
        {
            return;
        }
        if (session != _session)
        {
            // The session changes only after another session of this node was opened. If the new session has the
            // current nonce, the nonce is kept, so that another copy of the same opening changes nothing.
            var superseded = _session != 0 && session == 0;
            _session = session;
            _outstanding.Restart();
            _openedUnder = Ballot.None;
            if (superseded)
            {
                board.Nonce = 0;
            }
        }
        var leader = host.LeaderBallot;
        if (_session == 0 && now >= _openAgainAt && !(host.IsLeading && leader == _openedUnder))
        {
            if (board.Nonce == 0)
            {
                board.Nonce = draws.Next() | 1;
            }
            _openAgainAt = now + options.ForwardRetry;
            var envelope = new CommandEnvelope(EnvelopeKind.OpenSession, options.Self.Number, board.Nonce, 0);
            _openedUnder = GiveToLeader(new Value(envelope.Wrap(about.Span, _blocks)), now) ? leader : Ballot.None;
        }
    }

    private void Number(CommandRequest request, Instant since, Instant now, ApplyBatch batch)
    {
        var client = request.Client;
        if (client?.Kind == EnvelopeKind.OpenClientSession)
        {
            client = client with { Session = SessionOwners.NewId(request.Caller, draws.Next()) };
        }
        var envelope = new CommandEnvelope(
            client?.Kind ?? EnvelopeKind.Command, _session, _outstanding.Next, board.AnsweredBelow);
        var command = client is null ? request.Command.Span : client.Prepend(request.Command.Span);
        var sequence = _outstanding.Add(new Value(envelope.Wrap(command, _blocks)), since);
        Check.That(sequence == envelope.Sequence);
        batch.Registrations.Add(new Registration(_session, sequence, request));
        Send(sequence, now);
    }

    private void Send(ulong sequence, Instant now)
    {
        var command = _outstanding.CommandOf(sequence);
        if (GiveToLeader(command, now))
        {
            var patience = options.ForwardRetry + options.Replica.ExtraTimeFor(command.Length);
            _outstanding.MarkSent(sequence, now, host.LeaderBallot, patience);
        }
    }

    private bool GiveToLeader(in Value command, Instant now)
    {
        if (!host.CanTakeInput || (IsHeld && _session != 0))
        {
            return false; // It is sent when there is room again.
        }
        if (host.IsLeading)
        {
            return host.Propose(now, command) == Proposal.Taken;
        }
        return host.ForwardToLeader(now, command) != NodeId.None;
    }

    /// <summary>The time of the turn without the delay of the link, in which a command cannot be answered.</summary>
    private Instant BeforeDelay(Instant now) => now + -host.Delays.ToLeader.BeforeRepeat;

    private void SendSilent(Instant now)
    {
        var sent = 0;
        var (leader, leads, undelayed) = (host.LeaderBallot, host.IsLeading, BeforeDelay(now));
        for (var s = _outstanding.First; s < _outstanding.Next && sent < ResendMax; s++)
        {
            if (_outstanding.NeedsSending(s, undelayed, leader, leads))
            {
                Send(s, now);
                sent++;
            }
        }
    }

    private void Expire(Instant now, ApplyBatch batch)
    {
        for (var s = _outstanding.First; s < _outstanding.Next; s++)
        {
            if (!_outstanding.IsExpired(s, now, options.RequestTimeout + host.Delays.Progress, out var failure))
            {
                if (_outstanding.CommandOf(s).Length > 0)
                {
                    break; // Requests are in order of age.
                }
                continue;
            }
            _outstanding.Forget(s);
            _givenUp++;
            batch.Expiries.Add(new Expiry(_session, s, failure));
        }
        var waitsForRoom = _session != 0 && RoomPatience < options.RequestTimeout;
        ExpireUnnumbered(now, waitsForRoom ? RoomPatience : options.RequestTimeout);
    }

    /// <summary>
    /// Fails requests that have waited too long without a number. Until the cluster bootstrap is complete, the core
    /// calls this method instead of a turn.
    /// </summary>
    public void ExpireUnnumbered(Instant now, TimeSpan patience)
    {
        while (_unnumbered.TryPeek(out var oldest) && now - oldest.Since >= patience &&
            TryDequeue(out var waiting))
        {
            _givenUp++;
            // With a session, the request has waited for room on this node. Without one, it has waited for a leader.
            waiting.Request.Fail(_session == 0 ? Failure.NoLeader : Failure.TooManyRequests);
        }
    }
}
