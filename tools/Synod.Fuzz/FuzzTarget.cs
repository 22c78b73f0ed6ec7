namespace Synod.Fuzz;

/// <summary>A parser, and the checks of what it does with one input.</summary>
internal abstract class FuzzTarget
{
    /// <summary>The longest input that the fuzzer makes.</summary>
    public const int InputBytesMax = 16 << 10;

    /// <summary>One input must not make the process allocate more, garbage included.</summary>
    private const long AllocatedBytesMax = 128 << 20;

    public abstract string Name { get; }

    /// <summary>The assemblies whose branches guide the fuzzer.</summary>
    public abstract string[] Assemblies { get; }

    /// <summary>Words of the protocol, which the fuzzer inserts into inputs.</summary>
    public virtual IEnumerable<string> Words => [];

    /// <summary>Valid inputs, from which the fuzzer starts.</summary>
    public abstract IEnumerable<byte[]> Seeds();

    /// <summary>Runs one input. Every exception is a finding.</summary>
    /// <returns>Whether the parser accepted the input.</returns>
    public bool Check(byte[] input)
    {
        var before = GC.GetTotalAllocatedBytes();
        var isAccepted = Run(input);
        var allocated = GC.GetTotalAllocatedBytes() - before;
        Require(allocated <= AllocatedBytesMax, $"{input.Length} bytes of input allocated {allocated} bytes");
        return isAccepted;
    }

    /// <summary>Runs one input, and catches only the documented refusal of the parser.</summary>
    protected abstract bool Run(byte[] input);

    protected static void Require(bool condition, string finding)
    {
        if (!condition)
        {
            throw new FindingException(finding);
        }
    }

    /// <summary>Splits an input as a network could. The same input always gives the same pieces.</summary>
    protected static IEnumerable<ReadOnlyMemory<byte>> Pieces(byte[] input)
    {
        for (var at = 0; at < input.Length;)
        {
            var length = Math.Min(1 + ((input[at] + at) % 13), input.Length - at);
            yield return input.AsMemory(at, length);
            at += length;
        }
    }
}

/// <summary>A parser gave a wrong result.</summary>
internal sealed class FindingException(string message) : Exception(message);
