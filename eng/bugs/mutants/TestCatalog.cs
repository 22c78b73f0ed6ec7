using System.Collections;
using System.Reflection;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace Synod.Mutants;

/// <summary>
/// The tests that <c>./test.sh</c> runs of some projects, and their slow ones. A group is a test method or a simulated
/// world, and its cases are the rows of a theory or the seeds of the batch.
/// </summary>
internal sealed class TestCatalog
{
    private const BindingFlags Members = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static;
    private const string Worlds = "Synod.Simulator.Catalog.";

    public TestCatalog(string folder, string[] projects)
    {
        foreach (var project in projects)
        {
            var assembly = Assembly.LoadFrom(Path.Combine(folder, project + ".dll"));
            var runBatch = assembly.GetType(project + ".TestSeeds")?.GetMethod("RunBatch");
            var tests = from type in assembly.GetExportedTypes()
                        where (!type.IsAbstract || type.IsSealed) && !IsLeftOut(type)
                        from method in type.GetMethods(Members)
                        where method.IsDefined(typeof(FactAttribute)) && !IsLeftOut(method)
                        where runBatch is null || !Calls(method, runBatch)
                        select (type, method);
            foreach (var (type, method) in tests)
            {
                Groups.Add($"{type.FullName}.{method.Name}", new(() => CasesOf(type, method)));
            }
        }
        var simulator = Assembly.LoadFrom(Path.Combine(folder, "Synod.Simulator.dll"));
        foreach (var kind in (IEnumerable)simulator.GetType(Worlds + "WorldKinds")!.GetProperty("All")!.GetValue(null)!)
        {
            Groups.Add($"world.{Read(kind, "Name")}", new(() => SeedsOf(kind, simulator.GetType(Worlds + "SeedRun")!)));
        }
    }

    public Dictionary<string, Lazy<List<Action>>> Groups { get; } = [];

    private static bool IsLeftOut(MemberInfo member) => member.CustomAttributes.Any(attribute =>
        attribute.AttributeType == typeof(TraitAttribute) && attribute.ConstructorArguments[0].Value is "Category"
        && attribute.ConstructorArguments[1].Value is not "Slow");

    private static bool Calls(MethodInfo caller, MethodInfo called) =>
        caller.GetMethodBody()!.GetILAsByteArray().AsSpan().IndexOf(BitConverter.GetBytes(called.MetadataToken)) >= 0;

    private static object Read(object owner, string property) =>
        owner.GetType().GetProperty(property)!.GetValue(owner)!;

    private static List<Action> SeedsOf(object kind, Type seedRun) =>
    [
        .. ((IEnumerable<ulong>)Read(Read(kind, "Batch"), "All")).Select(seed => (Action)(() =>
        {
            var result = kind.GetType().GetMethod("Run")!.Invoke(kind, [Activator.CreateInstance(seedRun, seed)])!;
            Assert.Empty((IEnumerable<string>)Read(result, "Violations"));
        })),
    ];

    private static List<Action> CasesOf(Type type, MethodInfo method)
    {
        var rows = method.IsDefined(typeof(TheoryAttribute))
            ? method.GetCustomAttributes<DataAttribute>().SelectMany(data => RowsOf(data, type, method))
            : [[]];
        return [.. rows.Select(row => (Action)(() => Run(type, method, row)))];
    }

    private static IEnumerable<object?[]> RowsOf(DataAttribute data, Type type, MethodInfo method)
    {
        (data as ITypeAwareDataAttribute)?.MemberType ??= type;
        return data.GetData(method, new DisposalTracker()).AsTask().Result.Select(static row => row.GetData());
    }

    private static void Run(Type type, MethodInfo method, object?[] row)
    {
        var parameters = method.GetParameters();
        if (parameters.Length > 0 && parameters[^1].IsDefined(typeof(ParamArrayAttribute)) &&
            !(row.Length == parameters.Length && row[^1] is null or Array))
        {
            var rest = row[(parameters.Length - 1)..];
            var packed = Array.CreateInstanceFromArrayType(parameters[^1].ParameterType, rest.Length);
            rest.CopyTo(packed, 0);
            row = [.. row[..(parameters.Length - 1)], packed];
        }
        row = [.. row, .. parameters[row.Length..].Select(parameter => parameter.DefaultValue)];
        var arguments = TypeHelper.ConvertArguments(row, [.. parameters.Select(parameter => parameter.ParameterType)]);
        var instance = method.IsStatic
            ? null
            : Activator.CreateInstance(type, [.. type.GetConstructors()[0].GetParameters().Select(_ => new NoOutput())]);
        using (instance as IDisposable)
        {
            (method.Invoke(instance, arguments) as Task)?.GetAwaiter().GetResult();
        }
    }

    private sealed class NoOutput : ITestOutputHelper
    {
        public string Output => "";

        public void Write(string message)
        {
        }

        public void Write(string format, params object[] args)
        {
        }

        public void WriteLine(string message)
        {
        }

        public void WriteLine(string format, params object[] args)
        {
        }
    }
}
