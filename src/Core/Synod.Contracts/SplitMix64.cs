namespace Synod.Contracts;

/// <summary>
/// The random generator SplitMix64 (Steele, Lea, Flood 2014). The same seed gives the same numbers on every machine. It
/// must not generate secrets, because its numbers are predictable.
/// </summary>
internal sealed class SplitMix64(ulong seed)
{
    private ulong _state = seed;

    /// <summary>The next number; all 64 bits are random.</summary>
    public ulong Next() => Mix(_state = unchecked(_state + 0x9E3779B97F4A7C15));

    /// <summary>The next number, from 0 up to, but not including, <paramref name="bound"/>.</summary>
    public int Below(int bound) => (int)Math.BigMul(Next(), (ulong)bound, out _);

    /// <summary>
    /// Spreads the differences between numbers over all 64 bits. No two numbers have the same result.
    /// </summary>
    public static ulong Mix(ulong number)
    {
        unchecked
        {
            number = (number ^ (number >> 30)) * 0xBF58476D1CE4E5B9;
            number = (number ^ (number >> 27)) * 0x94D049BB133111EB;
            return number ^ (number >> 31);
        }
    }
}
