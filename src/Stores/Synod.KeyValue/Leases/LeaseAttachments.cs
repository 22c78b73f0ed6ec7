using System.Collections.Immutable;
using Synod.Contracts;
using Synod.Contracts.Memory;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>
/// The keys that are attached to each lease. The links of all leases are in one table, and each lease has a doubly
/// linked list in it. The newest version of each key stores the number of its link. A put or a delete therefore takes
/// constant time, however many keys a lease has.
/// </summary>
internal sealed class LeaseAttachments(StructTable<LeaseRecord> leases, VersionTable versions)
{
    private const int ChunkLog = 9;

    private readonly StructTable<LeaseAttachment> _links = new(ChunkLog);
    private uint _free;

    public int Arrays => _links.Arrays;

    public long AllocatedBytes => _links.AllocatedBytes;

    /// <summary>The set of lease ids above <see cref="LeaseAdmission.LargeWeight"/>. Any thread may read it.</summary>
    public ImmutableSortedSet<long> Large
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    } = [];

    /// <summary>Attaches a key to a lease. <paramref name="version"/> is the newest version of the key.</summary>
    public void Attach(uint lease, uint version)
    {
        var number = _free != 0 ? _free : _links.Add();
        ref var link = ref _links[number];
        _free = number == _free ? link.After : _free;
        ref var record = ref leases[lease];
        link = new LeaseAttachment { Lease = lease, Version = version, After = record.FirstAttachment };
        if (link.After != 0)
        {
            _links[link.After].Before = number;
        }
        record.FirstAttachment = number;
        Count(ref record, version, 1);
        versions.AttachmentOf(version) = number;
    }

    /// <summary>Updates the link of a key that has a newer version and the same lease.</summary>
    public void Move(uint from, uint to)
    {
        var number = versions.AttachmentOf(from);
        Check.That(number != 0 && _links[number].Version == from);
        _links[number].Version = to;
        versions.AttachmentOf(from) = 0;
        versions.AttachmentOf(to) = number;
    }

    /// <summary>Detaches a key from its lease. <paramref name="version"/> is the newest version of the key.</summary>
    public void Detach(uint version)
    {
        var number = versions.AttachmentOf(version);
        versions.AttachmentOf(version) = 0;
        ref var link = ref _links[number];
        Check.That(number != 0 && link.Version == version);
        ref var record = ref leases[link.Lease];
        if (link.Before != 0)
        {
            _links[link.Before].After = link.After;
        }
        else
        {
            record.FirstAttachment = link.After;
        }
        if (link.After != 0)
        {
            _links[link.After].Before = link.Before;
        }
        Count(ref record, version, -1);
        link = new LeaseAttachment { After = _free };
        _free = number;
    }

    /// <summary>Lists the newest versions of a lease's keys, in no particular order.</summary>
    public void List(uint lease, VersionList into, CommandPauses pauses)
    {
        for (var number = leases[lease].FirstAttachment; number != 0; number = _links[number].After)
        {
            pauses.Spend(1);
            into.Add(_links[number].Version);
        }
    }

    /// <summary>Whether the newest versions of all keys of a lease match. It stops at the first other one.</summary>
    public bool TrueForAll(uint lease, Predicate<uint> matches)
    {
        var number = leases[lease].FirstAttachment;
        while (number != 0 && matches(_links[number].Version))
        {
            number = _links[number].After;
        }
        return number == 0;
    }

    private void Count(ref LeaseRecord record, uint version, int sign)
    {
        var wasLarge = record.Weight > LeaseAdmission.LargeWeight;
        record.Keys += sign;
        record.Weight += sign * WriteWork.WeightOf(versions[version].Key.Length);
        if (wasLarge != record.Weight > LeaseAdmission.LargeWeight)
        {
            Large = wasLarge ? Large.Remove(record.Id) : Large.Add(record.Id);
        }
    }
}
