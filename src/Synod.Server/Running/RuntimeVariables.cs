using System.Collections;
using System.Runtime.CompilerServices;

namespace Synod.Server.Running;

/// <summary>Variables of the garbage collector, such as the limit of the heap.</summary>
internal static class RuntimeVariables
{
    /// <summary>The .NET runtime reads numbers that begin with 0x. A native executable silently ignores them.</summary>
    public static IEnumerable<string> Ignored() => RuntimeFeature.IsDynamicCodeSupported
        ? []
        : from variable in Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
          let name = (string)variable.Key
          where name.StartsWith("DOTNET_GC", StringComparison.Ordinal)
              && variable.Value is string text && text.StartsWith("0x", StringComparison.OrdinalIgnoreCase)
          select name;
}
