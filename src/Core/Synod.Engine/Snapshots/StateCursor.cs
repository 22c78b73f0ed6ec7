using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Writes the replicated state as it was when the cursor was opened, chunk by chunk, while decrees are applied. The
/// sessions are copied when the cursor is opened; the state machine has a cursor of its own.
/// </summary>
internal sealed class StateCursor
{
    /// <summary>The payload of a <see cref="SnapshotChunkKind.Part"/>. Several of them wait for the disk.</summary>
    private const int PartBytes = 1 << 20;

    private readonly ISnapshotCursor? _machine;
    private readonly IFiledCursor? _local;
    private readonly byte _machineFormat;
    private readonly ByteWriter _scratch = new();
    private ByteWriter? _localSlice;
    private readonly Queue<(SnapshotChunkKind Kind, byte[] Payload)> _first = new();
    private uint _chain = SnapshotChunk.FirstChain;
    private ulong _chunks;
    private bool _machineIsWritten;

    /// <summary>The rest of a payload whose first parts were handed out.</summary>
    private (SnapshotChunkKind Kind, ReadOnlyMemory<byte> Payload)? _rest;

    /// <param name="state">The state.</param>
    /// <param name="header">The header.</param>
    /// <param name="isWhole">Whether to write the state machine.</param>
    /// <param name="isLocal">Whether the result may be a <see cref="LocalSnapshot"/>.</param>
    public StateCursor(ReplicatedState state, SnapshotHeader header, bool isWhole, bool isLocal = false)
        : this(header, state.Sessions, isWhole ? Open(state.Machine, isLocal) : null, state.Machine.FormatVersion)
    {
    }

    public StateCursor(SnapshotHeader header, SessionTable sessions, ISnapshotCursor? machine, byte machineFormat)
        : this(header, sessions.Write, machine, machineFormat)
    {
    }

    public StateCursor(SnapshotHeader header, Action<ByteWriter> sessions, ISnapshotCursor? machine, byte machineFormat)
    {
        Header = header;
        header.Write(_scratch);
        Keep(SnapshotChunkKind.Header);
        if ((_local = machine as IFiledCursor) is not null)
        {
            LocalSnapshot.WriteFiles(_scratch, _local.Files);
            OmittedBytes = -SealedBytes(_scratch.Length);
            Keep(SnapshotChunkKind.ValueFiles);
        }

        sessions(_scratch);
        Keep(SnapshotChunkKind.Sessions);
        (_machine, _machineFormat) = (machine, machineFormat);
    }

    /// <summary>The header of the snapshot.</summary>
    public SnapshotHeader Header { get; }

    /// <summary>The slot of the snapshot.</summary>
    public Slot Slot => Header.Slot;

    /// <summary>Every chunk was handed out.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>At the end: see <see cref="SnapshotFile.OmittedBytes"/>.</summary>
    public long? OmittedBytes { get; private set; }

    /// <summary>The numbers of the files that the snapshot names.</summary>
    public IEnumerable<uint> ValueFiles => _local?.Files.Select(static file => file.Number) ?? [];

    /// <summary>Opens the cursor of a state machine.</summary>
    /// <param name="machine">The state machine.</param>
    /// <param name="isLocal">Whether the cursor may leave out the values that are in files.</param>
    public static ISnapshotCursor Open(IStateMachine machine, bool isLocal) =>
        isLocal && machine is IFiledStateMachine { HasFiledValues: true } filed
            ? filed.OpenLocalSnapshot()
            : machine.OpenSnapshot();

    /// <summary>Returns the next chunk in a new array, or several short chunks of a local snapshot.</summary>
    /// <param name="bytesMax">
    /// The size at which a slice of the state machine ends. Its last record may exceed it.
    /// </param>
    public byte[] Next(int bytesMax)
    {
        var chunk = NextChunk(bytesMax);
        if (_local is null || chunk.Length >= bytesMax || IsAtEnd)
        {
            return chunk;
        }

        // A slice without its values is short, and the disk takes one piece at a time.
        var chunks = new ByteWriter(2 * bytesMax);
        chunk.CopyTo(chunks.Take(chunk.Length));
        while (chunks.Length < bytesMax && _local.Omitted.Count > 0 && !IsAtEnd)
        {
            chunk = NextChunk(bytesMax);
            chunk.CopyTo(chunks.Take(chunk.Length));
        }

        return chunks.Span.ToArray();
    }

    private byte[] NextChunk(int bytesMax)
    {
        Check.That(!IsAtEnd);
        if (_rest is { } rest)
        {
            return SealStart(rest.Kind, rest.Payload);
        }
        if (_first.TryDequeue(out var first))
        {
            return SealStart(first.Kind, first.Payload);
        }
        _scratch.Clear();
        if (_machine is not null && !_machineIsWritten)
        {
            _machineIsWritten = !_machine.WriteSlice(_scratch, bytesMax);
            return _local is null ? SealStart(SnapshotChunkKind.State, _scratch.Memory) : SealLocal(_local.Omitted);
        }
        _scratch.U64(_chunks);
        _scratch.U64((ulong)(_machine?.Written ?? 0));
        if (_local is not null)
        {
            OmittedBytes -= sizeof(long);
            _scratch.I64(OmittedBytes!.Value);
        }

        IsAtEnd = true;
        _machine?.Close();
        return Seal(SnapshotChunkKind.End, _scratch.Span);
    }

    /// <summary>Hands out all chunks. The flag is true for the last one.</summary>
    public void WriteAll(int bytesMax, Action<ReadOnlyMemory<byte>, bool> write)
    {
        while (!IsAtEnd)
        {
            var bytes = Next(bytesMax);
            write(bytes, IsAtEnd);
        }
    }

    /// <summary>Releases the cursor of the state machine, unless that has happened at the end.</summary>
    public void Close()
    {
        if (!IsAtEnd)
        {
            _machine?.Close();
        }
    }

    /// <summary>The bytes of the chunks that <see cref="SealStart"/> makes of a payload.</summary>
    private static long SealedBytes(long payload) => payload + (SnapshotChunk.HeaderBytes
        * (payload <= SnapshotChunk.PayloadBytesMax ? 1 : (payload + PartBytes - 1) / PartBytes));

    private byte[] SealLocal(IReadOnlyList<OmittedValue> omitted)
    {
        (_localSlice ??= new ByteWriter()).Clear();
        LocalSnapshot.WriteSlice(_localSlice, _scratch.Span, omitted);
        OmittedBytes += SealedBytes(_scratch.Length + omitted.Sum(static value => (long)value.Place.Length))
            - SealedBytes(_localSlice.Length);
        return SealStart(SnapshotChunkKind.LocalState, _localSlice.Memory);
    }

    private void Keep(SnapshotChunkKind kind)
    {
        _first.Enqueue((kind, _scratch.Span.ToArray()));
        _scratch.Clear();
    }

    /// <summary>Splits only what exceeds a chunk.</summary>
    private byte[] SealStart(SnapshotChunkKind kind, ReadOnlyMemory<byte> payload)
    {
        if (payload.Length <= (_rest is null ? SnapshotChunk.PayloadBytesMax : PartBytes))
        {
            _rest = null;
            return Seal(kind, payload.Span);
        }
        _rest = (kind, payload[PartBytes..]);
        return Seal(SnapshotChunkKind.Part, payload.Span[..PartBytes]);
    }

    private byte[] Seal(SnapshotChunkKind kind, ReadOnlySpan<byte> payload)
    {
        _chunks++;
        return SnapshotChunk.Seal(
            (byte)kind, kind is SnapshotChunkKind.State or SnapshotChunkKind.LocalState
                ? _machineFormat : SnapshotHeader.FormatVersion, payload, ref _chain);
    }
}
