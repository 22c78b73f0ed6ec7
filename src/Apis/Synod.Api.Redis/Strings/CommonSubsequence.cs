using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>LCS key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN].</summary>
internal static class CommonSubsequence
{
    public static CommandSpec[] All => [new("lcs", -3, true, Execute, KeyPlaces.Two)];

    private static void Execute(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (left, right, shortest) = (keys.Of(arguments[1]), keys.Of(arguments[2]), 0L);
        var options = new HashSet<string>(StringComparer.Ordinal);
        var error = left.Kind > ValueKind.String || right.Kind > ValueKind.String
            ? "ERR The specified keys must contain string values" : null;
        for (var i = 3; i < arguments.Count && error is null; i++)
        {
            var option = arguments.TextOf(i).ToUpperInvariant();
            options.Add(option);
            error = option is "IDX" or "LEN" or "WITHMATCHLEN" ? null
                : option != "MINMATCHLEN" || ++i == arguments.Count ? Errors.Syntax
                : Numbers.TryRead(arguments[i], out shortest) ? null : Errors.NoInteger;
        }
        if (error is not null || options.IsSupersetOf(["IDX", "LEN"]))
        {
            reply.Error(error ?? "ERR If you want both the length and indexes, please just use IDX.");
            return;
        }
        var runs = RunsOf(left.Value, right.Value, keys.Work);
        var length = runs.Sum(static run => run.Length);
        if (options.Contains("LEN"))
        {
            reply.Integer(length);
            return;
        }
        if (!options.Contains("IDX"))
        {
            runs.Reverse();
            reply.Bulk([.. runs.SelectMany(run => left.Value.Slice(run.Left, run.Length).ToArray())]);
            return;
        }
        runs.RemoveAll(run => run.Length < shortest);
        reply.Map(2);
        reply.Bulk("matches");
        reply.Array(runs.Count);
        foreach (var run in runs)
        {
            reply.Array(options.Contains("WITHMATCHLEN") ? 3 : 2);
            foreach (var start in (ReadOnlySpan<int>)[run.Left, run.Right])
            {
                reply.Array(2);
                reply.Integer(start);
                reply.Integer(start + run.Length - 1);
            }
            if (options.Contains("WITHMATCHLEN"))
            {
                reply.Integer(run.Length);
            }
        }
        reply.Bulk("len");
        reply.Integer(length);
    }

    /// <summary>The parts of the subsequence that have no gap in either string, from the last to the first.</summary>
    private static List<(int Left, int Right, int Length)> RunsOf(
        ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, WorkBudget work)
    {
        // The budget also limits the table, and keeps the shorter string below 65,536 bytes.
        work.Spend((left.Length + 1L) * (right.Length + 1L));
        var width = right.Length + 1;
        var lengths = new ushort[(left.Length + 1) * width];
        for (var i = 0; i < left.Length; i++)
        {
            for (var (j, cell) = (0, ((i + 1) * width) + 1); j < right.Length; j++, cell++)
            {
                lengths[cell] = left[i] == right[j]
                    ? (ushort)(lengths[cell - width - 1] + 1) : Math.Max(lengths[cell - width], lengths[cell - 1]);
            }
        }
        var runs = new List<(int, int, int)>();
        for (var (i, j) = (left.Length, right.Length); i > 0 && j > 0;)
        {
            var length = 0;
            for (; i > 0 && j > 0 && left[i - 1] == right[j - 1]; i--, j--)
            {
                length++;
            }
            if (length > 0)
            {
                runs.Add((i, j, length));
            }
            else
            {
                (i, j) = lengths[((i - 1) * width) + j] > lengths[(i * width) + j - 1] ? (i - 1, j) : (i, j - 1);
            }
        }
        return runs;
    }
}
