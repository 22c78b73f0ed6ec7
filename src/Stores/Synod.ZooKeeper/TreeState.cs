using System.Security.Cryptography;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using Synod.ZooKeeper.Snapshots;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper;

/// <summary>The replicated state: nodes, sessions and the last zxid. See decisions 0054 and 0008.</summary>
internal sealed class TreeState : IStateMachine, INumberedState, IPausingStateMachine
{
    /// <summary>The name of the group.</summary>
    public const string Name = "zookeeper";

    /// <summary>The most nodes that one sweep deletes. The leader proposes further sweeps for the rest.</summary>
    public const int SweptMax = 1024;

    /// <summary>The work to delete a node, in steps of <see cref="CommandPauses"/>.</summary>
    private const int DeletionSteps = 120;

    private readonly TreeChanges _changes;
    private readonly ByteWriter _body = new();
    private readonly ByteWriter _replies = new();
    private readonly ByteWriter _acl = new(256);

    /// <summary>Creates a state without nodes. The caller loads them.</summary>
    public TreeState(BytesComparer comparer) =>
        (Comparer, _changes) = (comparer, new TreeChanges(Nodes = new NodeTable(comparer)));

    public BytesComparer Comparer { get; }

    public NodeTable Nodes { get; }

    public SessionTable Sessions { get; } = new();

    public SilenceCounts Silences { get; } = new();

    public Zxids Zxids { get; set; } = new();

    /// <summary>The ballot of the leader whose verdicts count.</summary>
    public Ballot Keeper { get; set; }

    /// <summary>The checks of the last command.</summary>
    public TreeWork Work { get; } = new();

    public ITreeObserver? Observer { get; set; }

    public CommandPauses Pauses { get; } = new();

    /// <summary>The zxid of the end of a session while its nodes are deleted and reported; otherwise null.</summary>
    public long? EndingZxid { get; private set; }

    /// <summary>The last zxid whose changes and events are complete.</summary>
    public long CompleteZxid => EndingZxid - 1 ?? Zxids.Last;

    public long Bytes => Nodes.Bytes + Sessions.Bytes;

    public Slot DurableUpTo => Slot.Zero;

    public ulong EffectSum => SplitMix64.Mix(Nodes.Sum) + SplitMix64.Mix(Sessions.Sum + Zxids.Sum)
        + SplitMix64.Mix(SplitMix64.Mix(Keeper.Round) + ((ulong)Keeper.Node.Number << 32) + Keeper.Incarnation);

    public long LastNumber => Zxids.Last;

    public byte FormatVersion => TreeCursor.FormatVersion;

    /// <summary>Creates the tree of a new cluster.</summary>
    /// <param name="seed">See <see cref="BytesComparer"/>.</param>
    public static TreeState Create(ulong seed)
    {
        var state = new TreeState(new BytesComparer(seed));
        state.Nodes.Put(null, new Znode([.. Paths.Root], [], Acls.Open) { Children = 1 });
        state.Nodes.Put(null, new Znode([.. Paths.System], [], Acls.Open) { Children = 2 });
        state.Nodes.Put(null, new Znode([.. Paths.Quota], [], Acls.Open));
        state.Nodes.Put(null, EmptyConfig());
        return state;
    }

    /// <summary>The node is empty, because Curator would replace its list of servers with the one there.</summary>
    public static Znode EmptyConfig() => new([.. Paths.Config], [], Acls.ReadOnly) { AclVersion = -1 };

    public ISnapshotCursor OpenSnapshot() => new TreeCursor(this);

    public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) =>
        formatVersion == TreeCursor.FormatVersion ? new TreeBuilder(new TreeState(Comparer)) : null;

    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        if (Zxids.Enter(slot))
        {
            Silences.Restart(Sessions.All);
        }
        _replies.Clear();
        Work.Restart();
        var reader = new JuteReader(command);
        Session? attached = null;
        var result = (CommandKind)reader.Byte() switch
        {
            CommandKind.Handshake => Attach(reader, out attached),
            CommandKind.Writes or CommandKind.Deletions => Write(reader, wantOutcome),
            CommandKind.Keeper => SetKeeper(reader),
            CommandKind.Verdicts => Judge(reader),
            CommandKind.Sweep => Sweep(reader),
            CommandKind.Silences => RaiseSilences(reader),
            _ => CommandResult.Malformed,
        };
        return wantOutcome ? new TreeOutcome(result) { Session = attached, Replies = _replies.Memory } : null;
    }

    /// <summary>Whether a node exists as it was at <see cref="CompleteZxid"/>, while a command pauses.</summary>
    public bool IsUntouched(ReadOnlySpan<byte> path) =>
        EndingZxid is { } zxid && Nodes.Find(path) is { } node && node.Pzxid != zxid;

    public long NumberAt(Slot slot) => Zxids.At(slot);

    public void MoveNumbers(long certain, long count)
    {
        // The id of a session is a zxid too, and its client must not get another.
        Sessions.All.Where(session => session.Id > certain && session.Id <= Zxids.Last).ToList().ForEach(End);
        foreach (var stored in Nodes.Copy().Where(static stored => !stored.IsNone))
        {
            var node = stored.Read(Nodes);
            if (Math.Max(node.Mzxid, node.Pzxid) > certain)
            {
                Nodes.Put(
                    node, node with { Czxid = Move(node.Czxid), Mzxid = Move(node.Mzxid), Pzxid = Move(node.Pzxid) });
            }
        }
        Zxids.Skip(count, after: certain);

        long Move(long zxid) => zxid > certain ? zxid + count : zxid;
    }

    private CommandResult Attach(JuteReader reader, out Session? attached)
    {
        var (seen, timeout, id, password) = (reader.Long(), reader.Int(), reader.Long(), reader.Buffer().ToArray());
        attached = null;
        if (reader.IsBad || timeout <= 0)
        {
            return CommandResult.Malformed;
        }
        var known = Sessions.Find(id);
        if (id != 0 && (known is null or { Password: [] }
            || !CryptographicOperations.FixedTimeEquals(known.Password, password)))
        {
            return CommandResult.Expired;
        }
        if (known is not null && Zxids.IsLost(seen))
        {
            End(known); // Otherwise the client would rely on locks that the tree has lost.
            return CommandResult.Expired;
        }
        if (seen > Zxids.Last)
        {
            return CommandResult.ClientIsAhead;
        }
        if (known is null && Sessions.Count >= SessionTable.SessionsMax)
        {
            return CommandResult.TooManySessions;
        }
        do
        {
            Zxids.Next();
        }
        while (Sessions.Find(Zxids.Last) is not null); // An imported session can have any id.
        Sessions.Put(attached = new Session(known?.Id ?? Zxids.Last, password, timeout, Zxids.Last));
        Silences.Forget(attached.Id);
        Observer?.Detached(attached.Id);
        return CommandResult.Done;
    }

    private CommandResult Write(JuteReader reader, bool wantReplies)
    {
        var (session, attachment, sequence) = (Sessions.Find(reader.Long()), reader.Long(), reader.Long());
        var caller = new Identities(reader.Buffer(), reader.Bool());
        var (time, bytesMax) = (reader.Long(), reader.Long());
        var result = reader.IsBad ? CommandResult.Malformed
            : session is null ? CommandResult.Expired
            : session.Attachment != attachment ? CommandResult.Moved
            : session.Sequence + 1 != sequence ? CommandResult.OutOfOrder : CommandResult.Done;
        if (result != CommandResult.Done)
        {
            return result;
        }
        if (WithheldDigests.MayBeNamed(Nodes, caller, reader))
        {
            return CommandResult.DigestWithheld;
        }
        Sessions.Put(session = session! with { Sequence = sequence });
        for (var op = default(OpCode); op != OpCode.CloseSession && !reader.Rest.IsEmpty;)
        {
            var request = new JuteReader(reader.Buffer());
            (var xid, op) = (request.Int(), (OpCode)request.Int());
            var error = ErrorCode.Ok;
            _body.Clear();
            if (op == OpCode.CloseSession)
            {
                End(session);
            }
            else
            {
                error = new WriteRunner(Nodes, _changes, _acl, Work)
                {
                    Session = session.Id,
                    Caller = caller,
                    Zxid = Zxids.Next(),
                    Time = time,
                    BytesMax = bytesMax - Sessions.Bytes,
                }.Run(op, request.Rest, _body);
                _changes.Commit(Observer);
            }
            if (wantReplies)
            {
                _replies.Reply(xid, Zxids.Last, error, _body.Span);
            }
        }
        return result;
    }

    private CommandResult SetKeeper(JuteReader reader)
    {
        var leader = TreeCommands.ReadBallot(ref reader);
        if (reader.IsBad)
        {
            return CommandResult.Malformed;
        }
        Keeper = leader;
        Silences.Begin(reader.Rest is [1] ? Sessions.All : null); // A log up to format 5 lacks the flag.
        return CommandResult.Done;
    }

    private CommandResult RaiseSilences(JuteReader reader)
    {
        var counts = TreeCommands.ReadBallot(ref reader) == Keeper;
        while (counts && !reader.Rest.IsEmpty)
        {
            var (session, attachment, milliseconds) = (Sessions.Find(reader.Long()), reader.Long(), reader.Long());
            if (!reader.IsBad && session?.Attachment == attachment)
            {
                Silences.Raise(session.Id, TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, uint.MaxValue)));
            }
        }
        return reader.IsBad ? CommandResult.Malformed : CommandResult.Done;
    }

    private CommandResult Judge(JuteReader reader)
    {
        // A later leader can have renewed the sessions since an earlier one has proposed this.
        var counts = TreeCommands.ReadBallot(ref reader) == Keeper;
        while (counts && !reader.Rest.IsEmpty)
        {
            var (session, attachment, verdict) = (Sessions.Find(reader.Long()), reader.Long(), (Verdict)reader.Byte());
            if (reader.IsBad || session?.Attachment != attachment)
            {
                continue; // A handshake since the verdict has renewed the session.
            }
            if (verdict == Verdict.Expired)
            {
                End(session);
                continue;
            }
            Sessions.Put(session with { IsSilent = verdict == Verdict.Silent });
            if (verdict == Verdict.Silent)
            {
                Silences.Raise(session.Id, session.Life / 2);
            }
            else
            {
                Silences.Forget(session.Id);
            }
        }
        return reader.IsBad ? CommandResult.Malformed : CommandResult.Done;
    }

    private CommandResult Sweep(JuteReader reader)
    {
        var time = reader.Long();
        for (var swept = 0; !reader.IsBad && swept < SweptMax && Nodes.FirstExpired(time) is { } node; swept++)
        {
            _changes.Delete(node, Zxids.Next());
        }
        _changes.Commit(Observer);
        return reader.IsBad ? CommandResult.Malformed : CommandResult.Done;
    }

    private void End(Session session)
    {
        var zxid = Zxids.Next();
        EndingZxid = zxid;
        foreach (var path in Nodes.EphemeralsOf(session.Id).ToList())
        {
            _changes.Delete(Nodes.Find(path)!, zxid);
            Pauses.Spend(DeletionSteps);
        }
        Sessions.Remove(session);
        Silences.Forget(session.Id);
        _changes.Commit(Observer);
        EndingZxid = null;
        Observer?.Detached(session.Id);
    }
}
