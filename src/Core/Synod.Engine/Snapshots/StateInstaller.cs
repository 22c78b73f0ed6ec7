using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Builds a replicated state from the bytes of a snapshot, which may come in any pieces. The present state does not
/// change: the new one is used only after all of it was read and checked.
/// </summary>
/// <param name="present">A state machine of the same kind. It makes the builder, and does not change.</param>
/// <param name="isPadded">Zeros may follow the end, as in a saved archive.</param>
/// <param name="readsMachine">
/// Whether to build the state machine. Without it only header and sessions are read, for a state machine that has its
/// state on disk.
/// </param>
internal sealed class StateInstaller(IStateMachine present, bool isPadded = false, bool readsMachine = true)
{
    private readonly ByteWriter _waiting = new();
    private ByteWriter? _parts;
    private List<OmittedValue>? _omitted;
    private ISnapshotBuilder? _builder;
    private SessionTable? _sessions;
    private uint _chain = SnapshotChunk.FirstChain;
    private ulong _chunks;
    private byte _version;
    private byte _machineVersion;
    private bool _isAtEnd;

    /// <summary>The header, once it was read.</summary>
    public SnapshotHeader? Header { get; private set; }

    /// <summary>Why the snapshot cannot be used, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>Everything was read and is sound.</summary>
    public bool IsComplete => _isAtEnd && Error is null;

    /// <summary>The sessions; valid when it is complete.</summary>
    public SessionTable Sessions => _sessions!;

    /// <summary>The state machine; valid when it is complete. Null if it was not to be built.</summary>
    public IStateMachine? Machine { get; private set; }

    /// <summary>Whether the bytes are the node's own, and may be a <see cref="LocalSnapshot"/>.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>Takes the next bytes.</summary>
    public void Take(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_waiting.Take(bytes.Length));
        var all = _waiting.Memory;
        var at = 0;
        while (Error is null && all.Length - at >= (_isAtEnd ? 1 : SnapshotChunk.HeaderBytes))
        {
            if (_isAtEnd)
            {
                RefuseIf(
                    isPadded ? all.Span[at..].ContainsAnyExcept((byte)0) : readsMachine, "something follows its end");
                at = all.Length;
                break;
            }
            var length = SnapshotChunk.LengthOf(all.Span[at..]);
            if (length == 0)
            {
                Refuse("a chunk is damaged");
            }
            else if (length > all.Length - at)
            {
                break;
            }
            else
            {
                TakeChunk(all.Slice(at, length));
                at += length;
            }
        }
        if (at == 0)
        {
            // The rest of a long chunk is still to come. Moving these bytes each time would take quadratic time.
            return;
        }
        var rest = all[at..].ToArray();
        _waiting.Clear();
        rest.CopyTo(_waiting.Take(rest.Length));
    }

    /// <summary>No more bytes come.</summary>
    public void End()
    {
        if (!_isAtEnd)
        {
            Refuse("it ends too early");
        }
    }

    /// <summary>Releases what was built, because no replicated state will use it.</summary>
    public void Discard()
    {
        (_builder as IValueFileUser)?.ReleaseFiles();
        ((Machine ?? (object?)_builder) as IDisposable)?.Dispose();
    }

    private void TakeChunk(ReadOnlyMemory<byte> chunk)
    {
        var version = chunk.Span[5];
        if (!SnapshotChunk.IsIntact(chunk.Span, ref _chain))
        {
            Refuse($"chunk {_chunks + 1} does not match its checksum");
            return;
        }
        var kind = (SnapshotChunkKind)chunk.Span[4];
        if (!IsKnown(kind, version))
        {
            Refuse($"chunk {_chunks + 1} has a format that this version of Synod does not know (kind {(byte)kind}, version {version})");
            return;
        }
        if ((kind == SnapshotChunkKind.Header) != (_chunks == 0))
        {
            Refuse("it does not begin with its header");
            return;
        }
        try
        {
            Join(kind, chunk[SnapshotChunk.HeaderBytes..]);
        }
#pragma warning disable CA1031 // The state that is being built is discarded, and the error is reported.
        catch (Exception e) when (e is not StateStorageException)
#pragma warning restore CA1031
        {
            // The checksum proves only that the sender wrote these bytes. A faulty sender may have written invalid
            // content.
            Refuse($"chunk {_chunks + 1} contradicts itself or the chunks before it ({e.Message})");
        }
        _chunks++;
    }

    /// <summary>
    /// Whether the format is known. All chunks of the state machine must have the same version, and so must all other
    /// chunks.
    /// </summary>
    private bool IsKnown(SnapshotChunkKind kind, byte version)
    {
        if (kind == (_omitted is null ? SnapshotChunkKind.State : SnapshotChunkKind.LocalState))
        {
            _builder ??= readsMachine ? present.BuildFromSnapshot(version) : null;
            _machineVersion = _machineVersion == 0 ? version : _machineVersion;
            return (_builder is not null || !readsMachine) && version == _machineVersion;
        }
        _version = _chunks == 0 ? version : _version;
        return version is SnapshotHeader.FormatVersion or SnapshotHeader.FirstFormatVersion
            && version == _version
            && (kind is >= SnapshotChunkKind.Header and <= SnapshotChunkKind.Part and not SnapshotChunkKind.State
                || (kind == SnapshotChunkKind.ValueFiles && _chunks == 1 && IsLocal
                    && present is IFiledStateMachine { Files: not null }));
    }

    /// <summary>Collects parts, so that the state machine gets each slice as its cursor wrote it.</summary>
    private void Join(SnapshotChunkKind kind, ReadOnlyMemory<byte> payload)
    {
        _parts ??= kind == SnapshotChunkKind.Part ? new ByteWriter() : null;
        if (_parts is not null)
        {
            payload.Span.CopyTo(_parts.Take(payload.Length));
            payload = _parts.Memory;
        }
        if (kind != SnapshotChunkKind.Part)
        {
            _parts = null;
            Take(kind, payload);
        }
    }

    private void Take(SnapshotChunkKind kind, ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload);
        switch (kind)
        {
            case SnapshotChunkKind.Header:
                Header = SnapshotHeader.Read(ref reader, _version);
                RefuseIf(Header is null, "its header makes no sense");
                break;
            case SnapshotChunkKind.Sessions:
                RefuseIf(_sessions is not null, "it has two tables of sessions");
                _sessions = SessionTable.Read(ref reader);
                RefuseIf(_sessions is null || !reader.IsAtEnd, "its sessions make no sense");
                _isAtEnd = !readsMachine;
                break;
            case SnapshotChunkKind.State:
                if (_builder!.Take(payload) is { } error)
                {
                    Refuse(error);
                }
                break;
            case SnapshotChunkKind.ValueFiles:
                _omitted = []; // The survey of the directory has read the list.
                break;
            case SnapshotChunkKind.LocalState:
                Error ??= ((IFiledBuilder)_builder!).Take(LocalSnapshot.ReadSlice(payload, _omitted!), _omitted!);
                break;
            default:
                End(ref reader);
                break;
        }
    }

    private void End(ref ByteReader reader)
    {
        _isAtEnd = true;
        RefuseIf(
            _builder is null && present is IStoredStateMachine,
            $"it relies on the files of the state machine, which reach only to slot {present.DurableUpTo}");
        var isWhole = reader.U64() == _chunks && reader.U64() == (ulong)(_builder?.Taken ?? 0);
        reader.Skip(_omitted is null ? 0 : sizeof(long));
        RefuseIf(
            !isWhole || !reader.IsAtEnd || reader.IsBad || _sessions is null || _builder is null,
            "parts of it are missing");
        Machine = Error is null ? _builder!.Finish() : null;
        RefuseIf(Machine is null, "the state machine refuses its parts (ISnapshotBuilder.Finish returned null)");
        RefuseIf(
            Machine?.EffectSum != Header!.EffectSum,
            "the state that was built from it has another EffectSum than the state that was written");
    }

    private void RefuseIf(bool condition, string why)
    {
        if (condition)
        {
            Refuse(why);
        }
    }

    private void Refuse(string why) => Error ??= why;
}
