using System.Runtime.CompilerServices;

namespace Synod.Benchmark.Running;

/// <summary>Checks answers, because a server that refuses a request is very fast.</summary>
internal static class Expect
{
    public static void That(bool holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        if (!holds)
        {
            throw new BenchmarkException($"a wrong answer; expected: {condition}");
        }
    }

    public static void Equal(long expected, long actual, [CallerArgumentExpression(nameof(actual))] string what = "")
    {
        if (expected != actual)
        {
            throw new BenchmarkException($"{what} is {actual}, not {expected}");
        }
    }

    public static void Same(ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> actual)
    {
        if (!expected.Span.SequenceEqual(actual.Span))
        {
            throw new BenchmarkException($"the {actual.Length} bytes read differ from the {expected.Length} written");
        }
    }
}
