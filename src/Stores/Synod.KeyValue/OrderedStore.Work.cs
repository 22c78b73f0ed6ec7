using Synod.KeyValue.Access;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Leases;

namespace Synod.KeyValue;

/// <content>The checks of work before a proposal. They are local, and no command's result depends on them.</content>
internal sealed partial class OrderedStore
{
    /// <summary>The work to check the right to one key, or to find a lease.</summary>
    private const int RightSteps = 8;

    /// <inheritdoc cref="KeyValueOptions.RefusesLongWrites"/>
    internal bool RefusesLongWrites { get; set; }

    /// <summary>Whether a command is within the limit of <see cref="WriteWork"/> if its leases are small.</summary>
    internal static bool IsAlwaysShort(ReadOnlySpan<byte> command, out SortedDictionary<long, int>? attached)
    {
        var work = new WriteWork(command, null);
        attached = work.Attached;
        return work.Steps + ((attached?.Count ?? 0L) * LeaseAdmission.LargeWeight * RightSteps) <= StoreWork.StepsMax;
    }

    /// <summary>An upper bound for <see cref="WeightOfLease"/>. Any thread may call it.</summary>
    internal int WeightBoundOfLease(long id) =>
        _space.Leases.Large.Contains(id) ? LeaseAdmission.WeightMax : LeaseAdmission.LargeWeight;

    internal int WeightOfLease(long id) => _space.Leases.Find(id) is var at and not 0 ? _space.Leases[at].Weight : 0;

    /// <summary>Why this member does not propose a valid command now, or None.</summary>
    /// <param name="command">The command.</param>
    /// <param name="attached">See <see cref="WriteWork.Attached"/>.</param>
    internal StoreError CheckWork(ReadOnlySpan<byte> command, out SortedDictionary<long, int>? attached)
    {
        var work = RefusesLongWrites ? new WriteWork(command, _space) : default;
        attached = work.Attached;

        // The right to use a lease is the right to all its keys.
        var rights = attached is null || RightsOfCaller(command).MayWriteAll
            ? 0 : attached.Keys.Sum(id => (long)WeightOfLease(id) * RightSteps);
        if (rights > StoreWork.StepsMax)
        {
            return StoreError.WriteTooLong; // The check of its rights below would take as long.
        }
        var error = work.Steps + rights > StoreWork.StepsMax ? StoreError.WriteTooLong
            : attached?.Any(IsAboveLimit) == true ? StoreError.LeaseFull
            : IsLight(command) ? StoreError.None : StoreError.TooMuchWork;

        // Otherwise the error would tell a caller something about keys that it may not read.
        return error != StoreError.None && Authorize(command) is not StoreError.None and var denial ? denial : error;

        bool IsAboveLimit(KeyValuePair<long, int> added) =>
            added.Value > 0 && WeightOfLease(added.Key) + added.Value > LeaseAdmission.WeightMax;
    }

    /// <inheritdoc cref="NeededValues.Read(ReadOnlySpan{byte}, Versions.KeySpace)"/>
    internal void ReadNeededValues(ReadOnlySpan<byte> command) => NeededValues.Read(command, _space);

    /// <summary>The ids of the leases that a caller may list, in no particular order.</summary>
    /// <returns>Null if the check of its rights takes too long for a node that refuses long writes.</returns>
    internal long[]? LeaseIdsFor(Rights rights)
    {
        if (rights.MayReadAll)
        {
            return LeaseIds();
        }
        var end = RefusesLongWrites ? Steps + StoreWork.StepsMax - ((long)LeaseCount * RightSteps) : long.MaxValue;
        var ids = Array.FindAll(LeaseIds(), id => Steps <= end && rights.MayListLease(id, this));
        return Steps <= end ? ids : null;
    }
}
