using System.Reflection;
using Microsoft.Extensions.Logging;

namespace Synod.Repository.Tests.Reference;

/// <summary>Reads the compiled product by reflection, so that no limit must become public for the manual.</summary>
internal static class Product
{
    private const BindingFlags All =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly ILookup<string, Type> Types = Repository.Files("src", ".csproj")
        .Select(project => Path.GetFileNameWithoutExtension(project))
        .SelectMany(name => Assembly.Load(name == "Synod.Server" ? "synod" : name).GetTypes())
        .DistinctBy(type => type.FullName) // Some files are compiled into two assemblies.
        .ToLookup(type => type.Name);

    /// <summary>The names of all log messages from the level Warning up.</summary>
    public static IEnumerable<string> Warnings() =>
        from type in Types.SelectMany(types => types)
        from method in type.GetMethods(All)
        where method.GetCustomAttribute<LoggerMessageAttribute>()?.Level >= LogLevel.Warning
        select $"{type.Name}.{method.Name}";

    /// <summary>The value of <c>Type.Member</c>. For a method, that is its log message or else its result.</summary>
    public static object? Read(string name)
    {
        var parts = name.Split('.');
        var members = Types[parts[0]].SelectMany(type => type.GetMember(parts[^1], All)).ToList();
        return members switch
        {
            [FieldInfo field] => field.GetValue(null),
            [PropertyInfo { GetMethod.IsStatic: true } property] => property.GetValue(null),
            [PropertyInfo option] => option.GetValue(Activator.CreateInstance(option.ReflectedType!)),
            [MethodInfo method] => method.GetCustomAttribute<LoggerMessageAttribute>() ?? method.Invoke(null, null),
            _ => throw new InvalidOperationException(
                $"A page in docs names {name}, but the product has {members.Count} such members. Correct the page."),
        };
    }
}
