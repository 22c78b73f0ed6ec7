using System.CommandLine;
using System.CommandLine.Help;
using System.Text.RegularExpressions;

namespace Synod.Repository.Tests.Reference;

/// <summary>The commands and settings of the executable, from the definitions that its help prints.</summary>
internal static partial class CommandTables
{
    /// <summary>A flag that so many commands share is explained once.</summary>
    private const int CommonUsesMin = 15;

    private static readonly Command Root = (Command)Product.Read("SynodCommandLine.BuildRoot")!;
    private static readonly Command Serve = Root.Subcommands.Single(command => command.Name == "serve");

    private static readonly string[][] CommonRows =
    [
        .. from row in RowsBelow(Root)
           group row by string.Join('|', row) into equal
           where equal.Count() >= CommonUsesMin
           select equal.First(),
    ];

    public static string Settings() => Markdown.Table(["flag", "meaning", "default"], RowsOf(Serve));

    public static string Commands() =>
        "\n\n## Common flags" + Markdown.Table(["flag", "meaning", "default"], CommonRows)
        + SectionsBelow("synod", Root);

    private static IEnumerable<string[]> RowsBelow(Command parent) =>
        parent.Subcommands.SelectMany(command => RowsOf(command).Concat(RowsBelow(command)));

    private static string SectionsBelow(string path, Command parent) => string.Concat(
        from command in parent.Subcommands
        where !command.Hidden
        let name = $"{path} {command.Name}"
        let heading = parent == Root ? "##" : "###"
        select $"{heading} {name}\n\n{DescriptionOf(command)}{FlagsOf(command)}{SectionsBelow(name, command)}");

    private static string DescriptionOf(Command command) =>
        Markdown.Text(command.Description?.ReplaceLineEndings("\n").Split("\n\n")[0]);

    private static string FlagsOf(Command command)
    {
        if (command == Serve)
        {
            return "\n\nIts flags are the [server settings](server-settings.md).\n\n";
        }
        var isCommon = RowsOf(command).ToLookup(row => CommonRows.Any(common => common.SequenceEqual(row)));
        var names = string.Join(", ", isCommon[true].Select(row => $"`{row[0].Split('`', ' ')[1]}`"));
        var own = isCommon[false].Any()
            ? Markdown.Table(["argument or flag", "meaning", "default"], isCommon[false])
            : "\n\n";
        return names.Length == 0 ? own : $"{own}[Common flags](#common-flags): {names}\n\n";
    }

    private static List<string[]> RowsOf(Command command) =>
    [
        .. from argument in command.Arguments
           where !argument.Hidden
           select Row($"`{argument.Name}`", argument, argument.HasDefaultValue ? argument.GetDefaultValue() : null),
        .. from option in command.Options
           where !option.Hidden && option is not HelpOption
           select Row(UsageOf(option), option, option.HasDefaultValue ? option.GetDefaultValue() : null),
    ];

    private static string UsageOf(Option option)
    {
        var value = option.HelpName?.Replace('|', '/');
        var forms = option.Aliases.Order(StringComparer.Ordinal).Prepend($"{option.Name} {value}".TrimEnd());
        return string.Join(", ", forms.Select(form => $"`{form}`")) + (option.Required ? " (required)" : "");
    }

    private static string[] Row(string usage, Symbol symbol, object? value)
    {
        var help = symbol.Description ?? "";
        if (help.Contains("$SYNOD_", StringComparison.Ordinal))
        {
            // This default comes from the environment of the test.
            value = null;
        }
        var described = DefaultInHelp().Match(help);
        var shown = described.Success ? Markdown.Text(described.Groups[1].Value) : Markdown.Value(symbol.Name, value);
        return [usage, Markdown.Text(DefaultInHelp().Replace(help, "")), shown];
    }

    [GeneratedRegex(@"\[default: (.*)\]")]
    private static partial Regex DefaultInHelp();
}
