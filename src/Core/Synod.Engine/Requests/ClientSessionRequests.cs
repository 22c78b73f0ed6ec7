using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Engine.Log;

namespace Synod.Engine.Requests;

/// <summary>
/// Identifies a command of a client session. A retry has the same id and the same command as the first attempt, and may
/// go to any node.
/// </summary>
/// <param name="Session">The id of the session.</param>
/// <param name="Sequence">The number of the command in its session, from 1.</param>
internal sealed record ClientCommandId(ulong Session, ulong Sequence)
{
    /// <summary>The bytes of an id in the log, between the envelope and the command.</summary>
    internal const int Length = 8 + 8;

    internal EnvelopeKind Kind { get; init; } = EnvelopeKind.ClientCommand;

    internal byte[] Prepend(ReadOnlySpan<byte> command)
    {
        var bytes = new byte[Length + command.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Session);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), Sequence);
        command.CopyTo(bytes.AsSpan(Length));
        return bytes;
    }

    internal static bool TryRead(ReadOnlySpan<byte> bytes, out ulong session, out ulong sequence)
    {
        sequence = 0;
        return BinaryPrimitives.TryReadUInt64LittleEndian(bytes, out session)
            && BinaryPrimitives.TryReadUInt64LittleEndian(bytes[8..], out sequence);
    }
}

/// <summary>
/// Opens a client session. It fails with <see cref="Failure.LimitExceeded"/> if there are too many sessions and all
/// were used recently.
/// </summary>
internal abstract class OpenClientSessionRequest : CommandRequest
{
    /// <summary>Creates the request.</summary>
    protected OpenClientSessionRequest()
        : base(default) => Client = new ClientCommandId(0, 0) { Kind = EnvelopeKind.OpenClientSession };

    /// <summary>The session is open.</summary>
    /// <param name="session">Its id.</param>
    public abstract void Opened(ulong session);

    /// <inheritdoc/>
    public sealed override void Applied(Outcome outcome, IStateMachine state) =>
        Opened(((ClientSessionOutcome)outcome).Session);
}

/// <summary>
/// Closes a client session. Commands of the session that are still under way may run before it, but not after it.
/// </summary>
internal abstract class CloseClientSessionRequest : CommandRequest
{
    /// <summary>Creates the request.</summary>
    /// <param name="session">The id of the session.</param>
    protected CloseClientSessionRequest(ulong session)
        : base(default) => Client = new ClientCommandId(session, 0) { Kind = EnvelopeKind.CloseClientSession };

    /// <summary>The session is closed, or was closed before.</summary>
    public abstract void Closed();

    /// <inheritdoc/>
    public sealed override void Applied(Outcome outcome, IStateMachine state) => Closed();
}

/// <summary>The outcome that a retry gets: the bytes of the first attempt's outcome.</summary>
/// <param name="bytes">What <see cref="Outcome.ToBytes"/> returned for the first attempt.</param>
internal sealed class KeptOutcome(ReadOnlyMemory<byte> bytes) : Outcome
{
    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> ToBytes() => bytes;
}

/// <summary>A client session was opened or closed.</summary>
internal sealed class ClientSessionOutcome(ulong session) : Outcome
{
    public ulong Session => session;
}
