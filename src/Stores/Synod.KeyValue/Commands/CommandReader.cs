using System.Text;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.Paxos;

namespace Synod.KeyValue.Commands;

/// <summary>
/// Reads one command without copying. It accepts any bytes and never throws. After the first malformed field <see
/// cref="IsMalformed"/> stays true and all further fields are empty.
/// </summary>
/// <param name="command">The command's bytes.</param>
internal ref struct CommandReader(ReadOnlySpan<byte> command)
{
    private ReadOnlySpan<byte> _rest = command;
    private ReadOnlySpan<byte> _callerName;
    private long _passwordStamp;

    /// <summary>Whether the bytes read so far are malformed.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>Whether all bytes have been read.</summary>
    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>The caller of the command. <see cref="Begin"/> reads it.</summary>
    public readonly Caller Caller => _callerName.IsEmpty
        ? Caller.Anonymous
        : new Caller(Encoding.UTF8.GetString(_callerName)) { PasswordStamp = (ulong)_passwordStamp };

    /// <summary>Reads the version byte, the caller and the kind of the operation.</summary>
    public CommandKind Begin()
    {
        if (Byte() != CommandFormat.Version)
        {
            return Malformed();
        }
        var kind = Kind();
        if (kind != CommandKind.Caller)
        {
            return kind;
        }
        _callerName = Bytes();
        _passwordStamp = Number();
        return Kind();
    }

    /// <summary>Reads the kind of the next operation of a transaction.</summary>
    public CommandKind Kind() => (CommandKind)Byte();

    /// <summary>Reads a put.</summary>
    public PutOperation Put()
    {
        var flags = Flags(CommandFormat.PutFlags);
        return new PutOperation
        {
            WantPrevious = (flags & CommandFormat.PutWantsPrevious) != 0,
            KeepValue = (flags & CommandFormat.PutKeepsValue) != 0,
            KeepLease = (flags & CommandFormat.PutKeepsLease) != 0,
            Lease = (flags & CommandFormat.PutHasLease) != 0 ? Number() : 0,
            Key = Bytes(),
            Value = Bytes(),
        };
    }

    /// <summary>Reads a deletion.</summary>
    public DeleteOperation DeleteRange()
    {
        var flags = Flags(CommandFormat.DeleteFlags);
        return new DeleteOperation
        {
            WantPrevious = (flags & CommandFormat.DeleteWantsPrevious) != 0,
            Key = Bytes(),
            RangeEnd = (flags & CommandFormat.DeleteHasRangeEnd) != 0 ? Bytes() : default,
        };
    }

    /// <summary>Reads a range read.</summary>
    public RangeQuery Range()
    {
        var flags = Flags(CommandFormat.RangeFlags);
        var filters = (flags & CommandFormat.RangeHasFilters) != 0;
        var sorts = (flags & CommandFormat.RangeHasSort) != 0;
        return new RangeQuery
        {
            KeysOnly = (flags & CommandFormat.RangeKeysOnly) != 0,
            CountOnly = (flags & CommandFormat.RangeCountOnly) != 0,
            Key = Bytes(),
            RangeEnd = (flags & CommandFormat.RangeHasRangeEnd) != 0 ? Bytes() : default,
            Limit = (flags & CommandFormat.RangeHasLimit) != 0 ? Number() : 0,
            Revision = (flags & CommandFormat.RangeHasRevision) != 0 ? Number() : 0,
            SortOrder = sorts ? (SortOrder)Byte() : SortOrder.None,
            SortTarget = sorts ? (SortTarget)Byte() : SortTarget.Key,
            MinModRevision = filters ? Number() : 0,
            MaxModRevision = filters ? Number() : 0,
            MinCreateRevision = filters ? Number() : 0,
            MaxCreateRevision = filters ? Number() : 0,
        };
    }

    /// <summary>Reads the number of comparisons and operations of a transaction.</summary>
    public TxnShape Txn()
    {
        var shape = new TxnShape(Count(), Count(), Count());
        // Each part takes at least one byte. Without this check a false count could cause a very long loop.
        if ((long)shape.Comparisons + shape.Success + shape.Failure > _rest.Length)
        {
            Malformed();
            return default;
        }
        return shape;
    }

    /// <summary>Reads a comparison.</summary>
    public Comparison Compare()
    {
        var flags = Flags(CommandFormat.ComparisonFlags);
        var target = (ComparisonTarget)(flags & 7);
        if (target > ComparisonTarget.Lease)
        {
            Malformed();
        }
        var values = target == ComparisonTarget.Value;
        return new Comparison
        {
            Target = target,
            Result = (ComparisonResult)((flags >> 3) & 3),
            Key = Bytes(),
            RangeEnd = (flags & CommandFormat.ComparisonHasRangeEnd) != 0 ? Bytes() : default,
            Value = values ? Bytes() : default,
            Number = values ? 0 : Number(),
        };
    }

    /// <summary>Reads the revision of a compaction.</summary>
    public long Compact() => Number();

    /// <summary>Reads a grant.</summary>
    public LeaseGrant LeaseGrant() => new(Number(), Number());

    /// <summary>Reads the id of the lease that is revoked.</summary>
    public long LeaseRevoke() => Number();

    /// <summary>Reads the ballot of the leader that proposed a command about leases.</summary>
    public Ballot LeaseLeader()
    {
        var round = Variable();
        var node = Variable();
        var incarnation = Variable();
        if (round is 0 or > Ballot.RoundMax || node is 0 or > uint.MaxValue || incarnation is 0 or > uint.MaxValue)
        {
            Malformed();
            return Ballot.None;
        }
        return new Ballot(round, new NodeId((uint)node), (uint)incarnation);
    }

    /// <summary>Reads the last slot that the proposer had applied.</summary>
    public Slot Slot() => new(Variable());

    /// <summary>Reads the number of leases that follow.</summary>
    public int LeaseCount()
    {
        var count = Count();
        if (count > _rest.Length)
        {
            Malformed();
            return 0;
        }
        return count;
    }

    /// <summary>Reads the id of the next lease.</summary>
    public long LeaseId() => Number();

    /// <summary>Reads the next lease with its remaining time.</summary>
    public LeaseTimeLeft LeaseTimeLeft() => new(Number(), Variable());

    /// <summary>Reads the deadline up to which leases expire, in a command of data directory format 1.</summary>
    public ulong FirstFormatDeadline() => Variable();

    /// <summary>Reads the alarm that is raised or cleared.</summary>
    public Alarm Alarm() => new(Variable(), (AlarmKind)Byte());

    /// <summary>Reads a change of users or roles. The result is a copy.</summary>
    public AccessChange Access() => new((AccessAction)Byte())
    {
        User = Encoding.UTF8.GetString(Bytes()),
        Role = Encoding.UTF8.GetString(Bytes()),
        Secret = Bytes().ToArray(),
        Grant = Permission(),
    };

    private KeyGrant Permission()
    {
        var (store, mode) = Math.DivRem((int)Byte(), 1 << CommandFormat.GrantStoreShift);
        return new KeyGrant((AccessMode)mode, Bytes().ToArray(), Bytes().ToArray()) { Store = (GrantStore)store };
    }

    private CommandKind Malformed()
    {
        IsMalformed = true;
        _rest = default;
        return CommandKind.None;
    }

    private byte Flags(byte known)
    {
        var flags = Byte();
        if ((flags & ~known) != 0)
        {
            Malformed();
            return 0;
        }
        return flags;
    }

    private byte Byte()
    {
        if (_rest.IsEmpty)
        {
            Malformed();
            return 0;
        }
        var value = _rest[0];
        _rest = _rest[1..];
        return value;
    }

    private ReadOnlySpan<byte> Bytes()
    {
        var length = Count();
        if (length > _rest.Length)
        {
            Malformed();
            return default;
        }
        var bytes = _rest[..length];
        _rest = _rest[length..];
        return bytes;
    }

    private int Count()
    {
        var count = Variable();
        if (count > int.MaxValue)
        {
            Malformed();
            return 0;
        }
        return (int)count;
    }

    private long Number()
    {
        var folded = Variable();
        return (long)(folded >> 1) ^ -(long)(folded & 1);
    }

    private ulong Variable()
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Byte();
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return IsMalformed ? 0 : value;
            }
        }
        Malformed();
        return 0;
    }
}
