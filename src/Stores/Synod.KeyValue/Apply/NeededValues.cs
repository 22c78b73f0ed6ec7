using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Apply;

/// <summary>
/// The stored values whose bytes decide the effect of a command: those that a put keeps, and those whose order a
/// transaction compares. If one is lost, the command holds up the log for good. So a member reads them first.
/// </summary>
internal static class NeededValues
{
    public static bool ExistFor(ReadOnlySpan<byte> command) => Visit(command, null);

    /// <exception cref="Storage.Values.DamagedValueException">One of them is damaged.</exception>
    public static void Read(ReadOnlySpan<byte> command, KeySpace space) => Visit(command, space);

    private static bool Visit(ReadOnlySpan<byte> command, KeySpace? space)
    {
        var reader = new CommandReader(command);
        var kind = reader.Begin();
        var exist = false;
        for (var left = kind is CommandKind.Put or CommandKind.Txn ? 1L : 0; left > 0 && !reader.IsMalformed;)
        {
            switch (kind)
            {
                case CommandKind.Put:
                    var put = reader.Put();
                    if (put.KeepValue)
                    {
                        exist = true;
                        Read(new KeyInterval(put.Key, default), space);
                    }
                    break;
                case CommandKind.DeleteRange:
                    reader.DeleteRange();
                    break;
                case CommandKind.Range:
                    reader.Range();
                    break;
                default:
                    var shape = reader.Txn();
                    left += shape.Success + (long)shape.Failure;
                    exist |= VisitComparisons(ref reader, shape.Comparisons, space);
                    break;
            }
            left--;
            kind = left > 0 ? reader.Kind() : CommandKind.None;
        }
        return exist;
    }

    private static bool VisitComparisons(ref CommandReader reader, int count, KeySpace? space)
    {
        var exist = false;
        for (var i = 0; i < count && !reader.IsMalformed; i++)
        {
            var comparison = reader.Compare();
            if (comparison.Target == ComparisonTarget.Value
                && comparison.Result is not (ComparisonResult.Equal or ComparisonResult.NotEqual))
            {
                exist = true;
                Read(new KeyInterval(comparison.Key, comparison.RangeEnd), space);
            }
        }
        return exist;
    }

    private static void Read(KeyInterval keys, KeySpace? space)
    {
        if (space is null || keys.IsEmpty)
        {
            return;
        }
        if (keys.IsPoint)
        {
            Read(space.FindNow(keys.Key), space);
            return;
        }
        var walk = new IntervalWalk(space, keys, long.MaxValue);
        while (walk.Next(out var version))
        {
            Read(version, space);
        }
    }

    private static void Read(uint version, KeySpace space)
    {
        if (version != 0)
        {
            space.Values.Of(in space.Versions[version]);
        }
    }
}
