using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The items of a list.</summary>
internal sealed class ItemList(List<byte[]> items, WorkBudget work) : Collection(ValueKind.List, work)
{
    public override int Count => items.Count;

    public override IEnumerable<byte[]> Entries => items;

    /// <inheritdoc cref="Collection.Open"/>
    public static ItemList? Open(RegisterEdit register, ReplyWriter reply) =>
        (ItemList?)Open(register, ValueKind.List, reply);

    public override byte[] NameAt(int place) => items[place];

    public void Set(int place, byte[] item)
    {
        Bytes += SizeOf(item) - SizeOf(items[place]);
        items[place] = item;
    }

    public void Insert(int place, params ReadOnlySpan<byte[]> added)
    {
        SpendShift(Count - place);
        items.InsertRange(place, added);
        foreach (var item in added)
        {
            Bytes += SizeOf(item);
        }
    }

    public void RemoveRange(int start, int count)
    {
        SpendShift(Count - start);
        for (var i = start; i < start + count; i++)
        {
            Bytes -= SizeOf(items[i]);
        }
        items.RemoveRange(start, count);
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
            Work.Spend(1 + (Math.Min(item.Length, items[place].Length) / WorkBudget.CopiedBytesPerStep));
            if (item.SequenceEqual(items[place]))
            {
                places.Add(place);
            }
        }
        return places;
    }

    public void RemoveAt(List<int> places)
    {
        Work.Spend(Count);
        foreach (var place in places)
        {
            Bytes -= SizeOf(items[place]);
            items[place] = null!;
        }
        items.RemoveAll(static item => item is null);
    }
}
