using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The items of a list.</summary>
internal sealed class ItemList(ArraySegment<byte> stored, WorkBudget work) : Collection(ValueKind.List, stored, work)
{
    /// <inheritdoc cref="Collection.Open"/>
    public static ItemList? Open(RegisterEdit register, ReplyWriter reply) =>
        (ItemList?)Open(register, ValueKind.List, reply);

    public void Set(int place, ReadOnlySpan<byte> item)
    {
        Free(Elements[place]);
        Elements[place] = Add(item);
    }

    public void Insert(int place, ReadOnlySpan<byte> item)
    {
        SpendShift(Count - place);
        Elements.Insert(place, Add(item));
    }

    /// <summary>Adds the arguments behind the key at one end, one after the other.</summary>
    public void Push(bool isLeft, Arguments arguments)
    {
        if (IsAsStored && arguments.Count == 3)
        {
            SpliceStored(removed: null, Add(arguments[2]), before: isLeft ? Stored.Start : Stored.End);
            return;
        }
        var items = new int[arguments.Count - 2];
        for (var i = 0; i < items.Length; i++)
        {
            items[isLeft ? ^(i + 1) : i] = Add(arguments[2 + i]);
        }
        SpendShift(isLeft ? Count : 0);
        Elements.InsertRange(isLeft ? 0 : Count, items);
    }

    public void RemoveRange(int start, int count)
    {
        if (TryRemoveStored(start, count))
        {
            return;
        }
        SpendShift(Count - start);
        Work.Spend(count);
        for (var i = start; i < start + count; i++)
        {
            Free(Elements[i]);
        }
        Elements.RemoveRange(start, count);
    }

    /// <summary>Removes items from one end. It writes them as an array or, without a count, one alone.</summary>
    public void Pop(bool isLeft, long? countMax, ReplyWriter reply)
    {
        var count = (int)Math.Min(countMax ?? 1, Count);
        var start = isLeft ? 0 : Count - count;
        if (countMax is not null)
        {
            reply.Array(count);
        }
        WriteElements(PlacesOf(start, count, isReverse: !isLeft), reply);
        RemoveRange(start, count);
    }

    /// <summary>Returns the places of an item, in the order in which a search from one end finds them.</summary>
    public List<int> Find(ReadOnlySpan<byte> item, bool fromLeft, long foundMax, long comparedMax = long.MaxValue)
    {
        var places = new List<int>();
        for (var i = 0; i < Math.Min(comparedMax, Count) && places.Count < foundMax; i++)
        {
            var place = fromLeft ? i : Count - 1 - i;
            var other = NameAt(place);
            Work.Spend(1 + (Math.Min(item.Length, other.Length) / WorkBudget.CopiedBytesPerStep));
            if (item.SequenceEqual(other))
            {
                places.Add(place);
            }
        }
        return places;
    }

    public void RemoveAt(List<int> places)
    {
        const int Removed = int.MinValue;
        Work.Spend(places.Count + (Count / 4));
        foreach (var place in places)
        {
            Free(Elements[place]);
            Elements[place] = Removed;
        }
        Elements.RemoveAll(static item => item == Removed);
    }
}
