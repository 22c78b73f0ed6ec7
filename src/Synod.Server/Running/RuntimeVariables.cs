using System.Runtime.CompilerServices;

namespace Synod.Server.Running;

/// <summary>Variables of the garbage collector, such as the limit of the heap.</summary>
internal static class RuntimeVariables
{
    /// <summary>Those that the .NET runtime reads, but that a native executable silently ignores.</summary>
    public static IEnumerable<string> Ignored() => RuntimeFeature.IsDynamicCodeSupported
        ? []
        : Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsIgnored);

    private static bool IsIgnored(string name) => name.StartsWith("COMPlus_GC", StringComparison.Ordinal);
}
