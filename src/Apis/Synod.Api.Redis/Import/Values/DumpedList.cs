using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Import.Values;

internal sealed class DumpedList : DumpedValue
{
    private readonly LinkedList<byte[]> _items = [];

    public override ValueKind Kind => ValueKind.List;

    public override bool IsEmpty => _items.Count == 0;

    public override IEnumerable<byte[]> Words => _items;

    public byte[] ItemAt(bool left) => Walk(left).First().Value;

    public override bool TryApply(string command, byte[][] arguments)
    {
        switch (command, arguments)
        {
            case ("lpush" or "lpushx", _):
                Array.ForEach(arguments, item => _items.AddFirst(item));
                return true;
            case ("rpush" or "rpushx", _):
                Array.ForEach(arguments, item => _items.AddLast(item));
                return true;
            case ("lpop" or "rpop", []):
                Remove(Walk(command == "lpop"), 1);
                return true;
            case ("lpop" or "rpop", [var number]) when Numbers.TryRead(number, out long count) && count >= 0:
                Remove(Walk(command == "lpop"), count);
                return true;
            case ("ltrim", [var from, var to])
                when Numbers.TryRead(from, out long start) && Numbers.TryRead(to, out long stop):
                var (first, length) = RangeOf(start, stop, _items.Count);
                Remove(Walk(fromLeft: true), first);
                Remove(Walk(fromLeft: false), _items.Count - length);
                return true;
            case ("lrem", [var number, var item]) when Numbers.TryRead(number, out long count) && count > long.MinValue:
                Remove(Find(item, fromLeft: count >= 0), count == 0 ? _items.Count : Math.Abs(count));
                return true;
            case ("lset", [var number, var item])
                when Numbers.TryRead(number, out long index) && index >= -_items.Count && index < _items.Count:
                var place = RangeOf(index, index, _items.Count).First;
                var fromEnd = _items.Count - 1 - place;
                Walk(fromLeft: place < fromEnd).ElementAt(Math.Min(place, fromEnd)).Value = item;
                return true;
            case ("linsert", [var side, var pivot, var item]) when Find(pivot, true).FirstOrDefault() is { } node:
                _ = Ascii.EqualsIgnoreCase(side, "BEFORE"u8)
                    ? _items.AddBefore(node, item) : _items.AddAfter(node, item);
                return true;
            default:
                return false;
        }
    }

    private IEnumerable<LinkedListNode<byte[]>> Walk(bool fromLeft)
    {
        for (var node = fromLeft ? _items.First : _items.Last; node is not null;
            node = fromLeft ? node.Next : node.Previous)
        {
            yield return node;
        }
    }

    private IEnumerable<LinkedListNode<byte[]>> Find(byte[] item, bool fromLeft) =>
        Walk(fromLeft).Where(node => node.Value.AsSpan().SequenceEqual(item));

    private void Remove(IEnumerable<LinkedListNode<byte[]>> nodes, long countMax) =>
        nodes.Take((int)Math.Min(countMax, _items.Count)).ToList().ForEach(_items.Remove);
}
