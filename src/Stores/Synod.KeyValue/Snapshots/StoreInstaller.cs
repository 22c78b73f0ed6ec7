using Synod.Contracts;
using Synod.Contracts.Memory;
using Synod.Contracts.Messages;
using Synod.Engine.Snapshots;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Values;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Snapshots;

/// <summary>
/// Builds a store from the slices of a <see cref="StoreCursor"/>. Damaged slices cause an error message and never an
/// exception.
/// </summary>
/// <param name="isFirstFormat">
/// Whether the slices have the first format. Its leases have deadlines on the clock of <see cref="FirstFormatLeases"/>.
/// </param>
internal sealed class StoreInstaller(bool isFirstFormat = false) : ISnapshotBuilder, IFiledBuilder, IValueFileUser
{
    private KeySpace _space = null!; // Created by the first slice, so that refused bytes cost no memory.
    private StoreSlice _last;
    private byte[] _lastKey = [];
    private IReadOnlyList<OmittedValue> _omitted = [];
    private int _nextOmitted;
    private string? _damage;

    /// <summary>The number of leases, keys, events and alarms installed so far.</summary>
    public long Taken { get; private set; }

    /// <summary>The settings of the new store; null if it uses no files.</summary>
    internal ValueOptions? Options { get; init; }

    internal ValueFiles? Files { get; init; }

    /// <summary>The store that the new one replaces. It can have the last copy of a value.</summary>
    internal OrderedStore? Present { get; init; }

    /// <summary>Installs the next slice.</summary>
    /// <returns>Null, or a description of the damage.</returns>
    public string? Take(ReadOnlyMemory<byte> slice) => ((IFiledBuilder)this).Take(slice, []);

    string? IFiledBuilder.Take(ReadOnlyMemory<byte> slice, IReadOnlyList<OmittedValue> omitted)
    {
        (_omitted, _nextOmitted) = (omitted, 0);
        var reader = new ByteReader(slice);
        var kind = (StoreSlice)reader.U8();
        var inOrder = kind == StoreSlice.Head ? _last == 0 : _last != 0 && kind >= _last;
        if (!inOrder || kind > StoreSlice.Access)
        {
            return "its slices are out of order, or of a kind that this version of Synod does not know";
        }
        _last = kind;
        var taken = kind switch
        {
            StoreSlice.Head => TakeHead(ref reader),
            StoreSlice.Leases => TakeLeases(ref reader, slice),
            StoreSlice.Keys => TakeKeys(ref reader),
            StoreSlice.Events => TakeEvents(ref reader),
            StoreSlice.Alarms => TakeAlarms(ref reader),
            _ => TakeAccess(ref reader),
        };
        if (!taken || reader.IsBad || !reader.IsAtEnd || _nextOmitted < omitted.Count)
        {
            return _damage ?? "a slice of the store is malformed";
        }

        _space.Values.Write();
        return null;
    }

    void IValueFileUser.ReleaseFiles() => _space?.Values.ReleaseFiles();

    /// <summary>
    /// Returns the store after the last slice. It is null if slices are missing, or if a key names a lease that does
    /// not exist.
    /// </summary>
    public OrderedStore? Finish()
    {
        return _last >= StoreSlice.Events && _space.EndInstall() ? new OrderedStore(_space, Options) : null;
    }

    IStateMachine? ISnapshotBuilder.Finish() => Finish();

    private bool TakeHead(ref ByteReader reader)
    {
        var revision = reader.I64();
        var compacted = reader.I64();
        var sum = reader.U64();
        var firstEvent = reader.I64();
        var leaseLeader = isFirstFormat ? Ballot.None : reader.Ballot();
        reader.Skip(isFirstFormat ? sizeof(ulong) : 0);
        if (reader.IsBad || revision < 1 || compacted > revision || firstEvent < 0)
        {
            return false;
        }
        _space = new KeySpace();
        if (Files is not null)
        {
            _space.Values.Use(Files, Options!);
        }

        _space.InstallHead(revision, compacted, sum, firstEvent);
        _space.Leases.Leader = leaseLeader;
        return true;
    }

    private bool TakeLeases(ref ByteReader reader, ReadOnlyMemory<byte> slice)
    {
        var length = slice.Length - reader.Position;
        var before = _space.Leases.Count;
        var taken = _space.Leases.ReadFrom(slice.Span[reader.Position..], isFirstFormat);
        Taken += _space.Leases.Count - before;
        reader.Skip(length);
        return taken;
    }

    private bool TakeKeys(ref ByteReader reader)
    {
        ReadOnlySpan<byte> lastKey = _lastKey;
        while (!reader.IsAtEnd)
        {
            var record = new VersionNumbers
            {
                ModRevision = reader.I64(),
                CreateRevision = reader.I64(),
                Version = reader.I64(),
                Lease = reader.I64(),
            };
            var key = reader.Bytes().Span;
            var value = ReadValue(ref reader, out var place);
            var inOrder = key.SequenceCompareTo(lastKey) > 0;
            if (reader.IsBad || !inOrder || IsTooLong(key, value) || !_space.InstallKey(in record, key, value)
                || !TakePlace(place))
            {
                return false;
            }
            lastKey = key;
            Taken++;
        }
        _lastKey = lastKey.ToArray();
        return true;
    }

    private bool TakeEvents(ref ByteReader reader)
    {
        while (!reader.IsAtEnd)
        {
            var isDelete = reader.Flag();
            var revision = reader.I64();
            var key = reader.Bytes().Span;
            var lease = isDelete ? 0 : reader.I64();
            ValuePlace? place = null;
            var value = isDelete ? default : ReadValue(ref reader, out place);
            if (reader.IsBad || IsTooLong(key, value) ||
                !_space.InstallEvent(isDelete, revision, lease, key, value)
                || !TakePlace(place))
            {
                return false;
            }
            Taken++;
        }
        return true;
    }

    /// <summary>Reads a value. An omitted or lost one is empty, and has a place.</summary>
    private ReadOnlySpan<byte> ReadValue(scoped ref ByteReader reader, out ValuePlace? place)
    {
        var ahead = reader;
        if (ahead.U32() == StoreCursor.LostMark)
        {
            reader.Skip(sizeof(uint));
            place = new ValuePlace(ValuePlace.NoFile, 0, (int)reader.U32(), reader.U32());
            return place.Value.Length is > 0 and <= SlabRef.LengthMax ? default : reader.Bad().Span;
        }

        if (_nextOmitted == _omitted.Count || _omitted[_nextOmitted].Position != reader.Position + sizeof(uint))
        {
            place = null;
            return reader.Bytes().Span;
        }

        place = _omitted[_nextOmitted++].Place;
        return reader.U32() == place.Value.Length ? default : reader.Bad().Span;
    }

    private bool TakePlace(ValuePlace? omitted)
    {
        if (omitted is { IsLost: true } lost)
        {
            TakeLost(_space.LastInstalled, lost);
        }
        else if (omitted is { } place && (_damage = Files!.Examine(place, out var file)) is null)
        {
            _space.Values.MoveToFile(_space.LastInstalled, file!, place);
        }

        return _damage is null;
    }

    private void TakeLost(uint number, ValuePlace lost)
    {
        _space.Values.SetLost(number, lost.Length, lost.Checksum);
        var name = new ValueName(
            _space.KeyOf(number).ToArray(), _space.Versions[number].ModRevision, lost.Length, lost.Checksum);
        try
        {
            if (Present is not null && Present.Find(name) is { IsEmpty: false } copy)
            {
                _space.Values.MoveToMemory(number, copy.ToArray());
            }
        }
        catch (DamagedValueException)
        {
            // This member lacks the value too, so it stays lost.
        }
    }

    private bool TakeAlarms(ref ByteReader reader)
    {
        while (!reader.IsAtEnd)
        {
            var alarm = new Alarm(reader.U64(), (AlarmKind)reader.U8());
            if (reader.IsBad || alarm.Kind is not (AlarmKind.NoSpace or AlarmKind.Corrupt)
                || !_space.Alarms.Raise(alarm, out var isNew) || !isNew)
            {
                return false;
            }
            Taken++;
        }
        return true;
    }

    private bool TakeAccess(ref ByteReader reader)
    {
        var revision = reader.U64();
        var access = _space.Access;
        while (!reader.IsAtEnd)
        {
            var command = new CommandReader(reader.Bytes().Span);
            if (command.Begin() != CommandKind.Access
                || AccessRules.Apply(ref access, command.Access()) != StoreError.None || command.IsMalformed)
            {
                return false;
            }
        }
        _space.Access = access with { Revision = revision };
        return true;
    }

    private static bool IsTooLong(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key.IsEmpty || key.Length > SlabRef.LengthMax || value.Length > SlabRef.LengthMax;
}
