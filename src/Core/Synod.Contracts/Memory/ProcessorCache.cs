using System.Runtime.CompilerServices;

namespace Synod.Contracts.Memory;

/// <summary>Loads memory into the processor's cache before it is needed.</summary>
internal static class ProcessorCache
{
    /// <summary>
    /// Reads a value and discards it. The processor continues meanwhile, but only for some hundred instructions. So
    /// loads overlap only in a short loop. The read is volatile; otherwise the compiler would remove it.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Load<T>(in T value)
        where T : unmanaged => Volatile.Read(in Unsafe.As<T, byte>(ref Unsafe.AsRef(in value)));
}
