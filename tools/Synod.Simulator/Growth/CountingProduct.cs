using System.Reflection;
using System.Runtime.Loader;

namespace Synod.Simulator.Growth;

/// <summary>
/// Loads the simulator a second time, with a copy of the product that counts its <see cref="Steps"/>. Most walks
/// through a store allocate nothing and send nothing, so no other counter shows them.
/// </summary>
internal sealed class CountingProduct : AssemblyLoadContext
{
    private static readonly CountingProduct Instance = new();
    private static readonly Lock OneRun = new();

    /// <summary>Runs <see cref="GrowthRun.Measure"/> in the copy.</summary>
    public static Dictionary<string, List<long[]>> Measure(string suite)
    {
        lock (OneRun)
        {
            var measure = Instance.LoadFromAssemblyName(typeof(GrowthRun).Assembly.GetName())
                .GetType(typeof(GrowthRun).FullName!, throwOnError: true)!
                .GetMethod(nameof(GrowthRun.Measure))!
                .CreateDelegate<Func<string, Dictionary<string, List<long[]>>>>();
            return measure(suite);
        }
    }

    public static string PathOf(AssemblyName assembly) =>
        Path.Combine(AppContext.BaseDirectory, $"{assembly.Name}.dll");

    protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name!.Split('.') switch
    {
        ["Synod", "Simulator" or "Simulation"] => LoadFromAssemblyPath(PathOf(assemblyName)),
        ["Synod", "Protocol", "Etcd"] => null, // Its generated messages are much code, and know no store.
        ["Synod", ..] => LoadCounting(PathOf(assemblyName)),
        _ => null,
    };

    private Assembly LoadCounting(string path)
    {
        using var image = new MemoryStream();
        ProductRewriter.Rewrite(path, image);
        image.Position = 0;
        return LoadFromStream(image);
    }
}
