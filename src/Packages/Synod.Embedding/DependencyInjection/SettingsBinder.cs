using System.ComponentModel;
using Microsoft.Extensions.Configuration;

namespace Synod.DependencyInjection;

/// <summary>
/// Reads the settings of a node. The binder of .NET fails in trimmed applications, and its generated form would also
/// bind the internal properties.
/// </summary>
internal static class SettingsBinder
{
    /// <exception cref="InvalidOperationException">A name or a value is invalid. The message names it.</exception>
    public static void Bind(IConfiguration section, SynodNodeOptions options)
    {
        var properties = typeof(SynodNodeOptions).GetProperties();
        foreach (var setting in section.GetChildren())
        {
            // A misspelled "Members" would make each instance a cluster of its own, and each would grant the same lock.
            var property = Array.Find(properties, p => p.Name.Equals(setting.Key, StringComparison.OrdinalIgnoreCase))
                ?? throw new InvalidOperationException(
                    $"'{setting.Key}' in {setting.Path} is no setting. The settings are: "
                    + string.Join(", ", properties.Select(static p => p.Name)));
            if (property.Name != nameof(options.Members))
            {
                if (TextOf(setting) is { } text)
                {
                    property.SetValue(options, Parse(setting.Path, text, property.PropertyType));
                }
                continue;
            }
            if (!string.IsNullOrEmpty(setting.Value))
            {
                throw new InvalidOperationException($"{setting.Path} needs a name for each URL: {setting.Path}:NAME");
            }
            foreach (var member in setting.GetChildren().Where(static member => TextOf(member) is not null))
            {
                options.Members[member.Key] = member.Value!;
            }
        }
    }

    private static string? TextOf(IConfigurationSection setting) => setting.Value ?? (setting.GetChildren().Any()
        ? throw new InvalidOperationException($"{setting.Path} takes one value, not a list or an object")
        : null);

    private static object? Parse(string path, string text, Type type)
    {
        var plain = Nullable.GetUnderlyingType(type) ?? type;
        TypeConverter converter = Type.GetTypeCode(plain) switch
        {
            TypeCode.String => new StringConverter(),
            TypeCode.Boolean => new BooleanConverter(),
            TypeCode.Int32 => new Int32Converter(),
            TypeCode.Int64 => new Int64Converter(),
            _ when plain == typeof(TimeSpan) => new TimeSpanConverter(),
            _ => throw new NotSupportedException($"{path} can only be set in code"),
        };
        try
        {
            return plain != type && text.Length == 0 ? null : converter.ConvertFromInvariantString(text);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or OverflowException)
        {
            var example = plain == typeof(TimeSpan) ? "; write ten seconds as 00:00:10" : "";
            throw new InvalidOperationException($"{path}: \"{text}\" is no {plain.Name}{example}", e);
        }
    }
}
