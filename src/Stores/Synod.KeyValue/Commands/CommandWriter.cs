using System.Buffers;
using System.Text;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.Paxos;

namespace Synod.KeyValue.Commands;

/// <summary>
/// Writes one command: first <see cref="Begin"/>, then one operation. After <see cref="Txn"/> the caller writes the
/// comparisons, the success list and the failure list, with as many parts as the shape says. Operations can be
/// transactions as well.
/// </summary>
/// <param name="output">Receives the bytes.</param>
internal readonly ref struct CommandWriter(IBufferWriter<byte> output)
{
    private const int ShortCommandBytes = 64;

    /// <summary>Adds the caller to an anonymous command, so that every replica can decide about its rights.</summary>
    public static ReadOnlyMemory<byte> WithCaller(ReadOnlySpan<byte> command, Caller caller)
    {
        var name = Encoding.UTF8.GetBytes(caller.Name);
        var named = new ArrayBufferWriter<byte>(command.Length + 1 + name.Length + (2 * CommandFormat.NumberBytesMax));
        var writer = new CommandWriter(named);
        writer.Begin();
        writer.Byte((byte)CommandKind.Caller);
        writer.Bytes(name);
        writer.Number((long)caller.PasswordStamp);
        named.Write(command[1..]);
        return named.WrittenMemory;
    }

    /// <summary>Returns a whole command with one operation.</summary>
    internal static byte[] Create(Action<CommandWriter> operation)
    {
        var command = new ArrayBufferWriter<byte>(ShortCommandBytes);
        var writer = new CommandWriter(command);
        writer.Begin();
        operation(writer);
        return command.WrittenSpan.ToArray();
    }

    internal static byte[] Compaction(long revision) => Create(writer => writer.Compact(revision));

    internal static byte[] AlarmChange(Alarm alarm, bool raises) =>
        Create(raises ? writer => writer.AlarmRaise(alarm) : writer => writer.AlarmClear(alarm));

    /// <summary>Begins the command.</summary>
    public void Begin() => Byte(CommandFormat.Version);

    /// <summary>Writes a put.</summary>
    public void Put(in PutOperation put)
    {
        Byte((byte)CommandKind.Put);
        Byte((byte)(Flag(put.WantPrevious, CommandFormat.PutWantsPrevious)
            | Flag(put.KeepValue, CommandFormat.PutKeepsValue)
            | Flag(put.KeepLease, CommandFormat.PutKeepsLease)
            | Flag(put.Lease != 0, CommandFormat.PutHasLease)));
        if (put.Lease != 0)
        {
            Number(put.Lease);
        }
        Bytes(put.Key);
        Bytes(put.Value);
    }

    /// <summary>Writes a deletion.</summary>
    public void DeleteRange(in DeleteOperation delete)
    {
        Byte((byte)CommandKind.DeleteRange);
        Byte((byte)(Flag(delete.WantPrevious, CommandFormat.DeleteWantsPrevious)
            | Flag(!delete.RangeEnd.IsEmpty, CommandFormat.DeleteHasRangeEnd)));
        Bytes(delete.Key);
        if (!delete.RangeEnd.IsEmpty)
        {
            Bytes(delete.RangeEnd);
        }
    }

    /// <summary>Writes a range read. Only a transaction can contain one.</summary>
    public void Range(in RangeQuery query)
    {
        var sorts = query.SortOrder != SortOrder.None || query.SortTarget != SortTarget.Key;
        Byte((byte)CommandKind.Range);
        Byte((byte)(Flag(query.KeysOnly, CommandFormat.RangeKeysOnly)
            | Flag(query.CountOnly, CommandFormat.RangeCountOnly)
            | Flag(!query.RangeEnd.IsEmpty, CommandFormat.RangeHasRangeEnd)
            | Flag(query.Limit != 0, CommandFormat.RangeHasLimit)
            | Flag(query.Revision != 0, CommandFormat.RangeHasRevision)
            | Flag(sorts, CommandFormat.RangeHasSort)
            | Flag(query.IsFiltered, CommandFormat.RangeHasFilters)));
        Bytes(query.Key);
        if (!query.RangeEnd.IsEmpty)
        {
            Bytes(query.RangeEnd);
        }
        if (query.Limit != 0)
        {
            Number(query.Limit);
        }
        if (query.Revision != 0)
        {
            Number(query.Revision);
        }
        if (sorts)
        {
            Byte((byte)query.SortOrder);
            Byte((byte)query.SortTarget);
        }
        if (query.IsFiltered)
        {
            Number(query.MinModRevision);
            Number(query.MaxModRevision);
            Number(query.MinCreateRevision);
            Number(query.MaxCreateRevision);
        }
    }

    /// <summary>Begins a transaction. Its parts follow.</summary>
    public void Txn(TxnShape shape)
    {
        Byte((byte)CommandKind.Txn);
        Count(shape.Comparisons);
        Count(shape.Success);
        Count(shape.Failure);
    }

    /// <summary>Writes a comparison.</summary>
    public void Compare(in Comparison comparison)
    {
        Byte((byte)((byte)comparison.Target
            | ((byte)comparison.Result << 3)
            | Flag(!comparison.RangeEnd.IsEmpty, CommandFormat.ComparisonHasRangeEnd)));
        Bytes(comparison.Key);
        if (!comparison.RangeEnd.IsEmpty)
        {
            Bytes(comparison.RangeEnd);
        }
        if (comparison.Target == ComparisonTarget.Value)
        {
            Bytes(comparison.Value);
        }
        else
        {
            Number(comparison.Number);
        }
    }

    /// <summary>
    /// Writes an operation that a client left empty. Validation refuses it with the same error as etcd.
    /// </summary>
    public void EmptyOperation() => Byte((byte)CommandKind.None);

    /// <summary>Writes a compaction.</summary>
    public void Compact(long revision)
    {
        Byte((byte)CommandKind.Compact);
        Number(revision);
    }

    /// <summary>Writes a grant.</summary>
    public void LeaseGrant(LeaseGrant grant)
    {
        Byte((byte)CommandKind.LeaseGrant);
        Number(grant.Id);
        Number(grant.TtlSeconds);
    }

    /// <summary>Writes the revocation of a lease.</summary>
    public void LeaseRevoke(long id)
    {
        Byte((byte)CommandKind.LeaseRevoke);
        Number(id);
    }

    /// <summary>Writes a command that names the leader whose clock determines when leases expire.</summary>
    public void LeaseLeader(Ballot leader)
    {
        Byte((byte)CommandKind.LeaseLeader);
        Ballot(leader);
    }

    /// <summary>Writes the remaining time of leases.</summary>
    /// <param name="leader">
    /// The ballot of the proposer. The command has no effect if another leader has already taken over the leases.
    /// </param>
    /// <param name="seen">
    /// The last slot that the proposer had applied. The command has no effect on leases that were granted later.
    /// </param>
    /// <param name="leases">The leases, at most <see cref="LeaseLimits.LeasesPerCommandMax"/>.</param>
    public void LeaseCheckpoint(Ballot leader, Slot seen, IReadOnlyList<LeaseTimeLeft> leases)
    {
        Byte((byte)CommandKind.LeaseCheckpoint);
        Ballot(leader);
        Variable(seen.Number);
        Count(leases.Count);
        foreach (var (id, microseconds) in leases)
        {
            Number(id);
            Variable(microseconds);
        }
    }

    /// <summary>Writes a command that ends expired leases.</summary>
    /// <param name="leader">
    /// The ballot of the proposer. The command has no effect if another leader has already taken over the leases.
    /// </param>
    /// <param name="seen">
    /// The last slot that the proposer had applied. The command has no effect on leases that were granted later.
    /// </param>
    /// <param name="ids">The ids of the leases, at most <see cref="LeaseLimits.LeasesPerCommandMax"/>.</param>
    public void LeaseExpire(Ballot leader, Slot seen, IReadOnlyList<long> ids)
    {
        Byte((byte)CommandKind.LeaseExpire);
        Ballot(leader);
        Variable(seen.Number);
        Count(ids.Count);
        foreach (var id in ids)
        {
            Number(id);
        }
    }

    /// <summary>Writes a command that raises an alarm.</summary>
    public void AlarmRaise(Alarm alarm) => Alarm(CommandKind.AlarmRaise, alarm);

    /// <summary>Writes a command that clears an alarm.</summary>
    public void AlarmClear(Alarm alarm) => Alarm(CommandKind.AlarmClear, alarm);

    /// <summary>Writes a change of users or roles.</summary>
    public void Access(AccessChange change)
    {
        Byte((byte)CommandKind.Access);
        Byte((byte)change.Action);
        Bytes(Encoding.UTF8.GetBytes(change.User));
        Bytes(Encoding.UTF8.GetBytes(change.Role));
        Bytes(change.Secret.Span);
        Byte((byte)(((int)change.Grant.Store << CommandFormat.GrantStoreShift) | (int)change.Grant.Mode));
        Bytes(change.Grant.Key.Span);
        Bytes(change.Grant.RangeEnd.Span);
    }

    private void Alarm(CommandKind kind, Alarm alarm)
    {
        Byte((byte)kind);
        Variable(alarm.Member);
        Byte((byte)alarm.Kind);
    }

    private void Ballot(Ballot ballot)
    {
        Variable(ballot.Round);
        Variable(ballot.Node.Number);
        Variable(ballot.Incarnation);
    }

    private static int Flag(bool set, byte flag) => set ? flag : 0;

    private void Byte(byte value)
    {
        output.GetSpan(1)[0] = value;
        output.Advance(1);
    }

    private void Bytes(ReadOnlySpan<byte> bytes)
    {
        Count(bytes.Length);
        output.Write(bytes);
    }

    private void Count(int count) => Variable((ulong)count);

    private void Number(long number) => Variable((ulong)((number << 1) ^ (number >> 63)));

    private void Variable(ulong value)
    {
        var into = output.GetSpan(CommandFormat.NumberBytesMax);
        var length = 0;
        while (value >= 0x80)
        {
            into[length++] = (byte)(value | 0x80);
            value >>= 7;
        }
        into[length++] = (byte)value;
        output.Advance(length);
    }
}
