using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper;

/// <summary>The first byte of a command. The numbers are in the log.</summary>
internal enum CommandKind : byte
{
    Handshake = 1,
    Writes = 2,

    /// <summary>Writes that only free space, so a node with a full disk takes them.</summary>
    Deletions = 3,

    /// <summary>Names the leader whose verdicts count from now on.</summary>
    Keeper = 4,
    Verdicts = 5,

    /// <summary>Deletes empty containers, and nodes whose TTL has passed.</summary>
    Sweep = 6,

    /// <summary>The keeper's <see cref="SilenceCounts"/>. It changes no replicated state.</summary>
    Silences = 7,
}

/// <summary>What the leader has found out about a session. The numbers are in the log.</summary>
internal enum Verdict : byte
{
    Heard = 0,
    Silent = 1,
    Expired = 2,
}

internal enum CommandResult
{
    Done,
    Malformed,
    Expired,

    /// <summary>Another connection has resumed the session.</summary>
    Moved,

    /// <summary>Not done, because the previous command of the connection is not applied yet.</summary>
    OutOfOrder,

    /// <summary>The client has seen a zxid that this cluster has not reached.</summary>
    ClientIsAhead,
    TooManySessions,

    /// <summary>Not done, because an ACL may name one of the <see cref="WithheldDigests"/>.</summary>
    DigestWithheld,
}

internal sealed class TreeOutcome(CommandResult result) : Outcome
{
    public CommandResult Result => result;

    /// <summary>The session after a handshake.</summary>
    public Session? Session { get; init; }

    /// <summary>The frames for the client. They are valid until the next command.</summary>
    public ReadOnlyMemory<byte> Replies { get; init; }
}

/// <summary>Writes the commands that <see cref="TreeState"/> applies.</summary>
internal static class TreeCommands
{
    public static byte[] Handshake(Handshake handshake)
    {
        var command = Begin(CommandKind.Handshake);
        command.Long(handshake.ZxidSeen);
        command.Int(handshake.Timeout);
        command.Long(handshake.Session);
        command.Buffer(handshake.Password);
        return command.Span.ToArray();
    }

    /// <summary>Begins the writes of a connection. The frames of its requests follow as they have arrived.</summary>
    public static void BeginWrites(
        ByteWriter into, CommandKind kind, Session session, long sequence, Identities caller, long time, long bytesMax)
    {
        into.U8((byte)kind);
        into.Long(session.Id);
        into.Long(session.Attachment);
        into.Long(sequence);
        into.Buffer(caller.List);
        into.Bool(caller.IsRoot);
        into.Long(time);
        into.Long(bytesMax);
    }

    /// <param name="leader">The keeper.</param>
    /// <param name="countsAll">Adds all sessions to the <see cref="SilenceCounts"/>. Format 5 lacks this byte.</param>
    public static byte[] Keeper(Ballot leader, bool countsAll = false)
    {
        var command = Begin(CommandKind.Keeper, leader);
        command.Bool(countsAll);
        return command.Span.ToArray();
    }

    public static byte[] Silences(Ballot leader, IEnumerable<(Session Session, TimeSpan Silence)> silences)
    {
        var command = Begin(CommandKind.Silences, leader);
        foreach (var (session, silence) in silences)
        {
            command.Long(session.Id);
            command.Long(session.Attachment);
            command.Long(silence.Ticks / TimeSpan.TicksPerMillisecond);
        }
        return command.Span.ToArray();
    }

    public static byte[] Verdicts(Ballot leader, IEnumerable<(Session Session, Verdict Verdict)> verdicts)
    {
        var command = Begin(CommandKind.Verdicts, leader);
        foreach (var (session, verdict) in verdicts)
        {
            command.Long(session.Id);
            command.Long(session.Attachment);
            command.U8((byte)verdict);
        }
        return command.Span.ToArray();
    }

    public static byte[] Sweep(long time)
    {
        var command = Begin(CommandKind.Sweep);
        command.Long(time);
        return command.Span.ToArray();
    }

    public static void WriteBallot(ByteWriter into, Ballot ballot)
    {
        into.Long((long)ballot.Round);
        into.Int((int)ballot.Node.Number);
        into.Int((int)ballot.Incarnation);
    }

    public static Ballot ReadBallot(ref JuteReader reader) =>
        new((ulong)reader.Long(), new NodeId((uint)reader.Int()), (uint)reader.Int());

    private static ByteWriter Begin(CommandKind kind, Ballot? leader = null)
    {
        var command = new ByteWriter(64);
        command.U8((byte)kind);
        if (leader is { } ballot)
        {
            WriteBallot(command, ballot);
        }
        return command;
    }
}
