using System.Xml.Linq;

namespace Synod.Repository.Tests.Reference;

/// <summary>The public properties of a class of options, with their XML summaries and their defaults.</summary>
internal static class OptionTable
{
    public static string Of(object defaults)
    {
        var type = defaults.GetType();
        var members = XDocument.Load(
            Path.ChangeExtension(type.Assembly.Location, "xml"), LoadOptions.PreserveWhitespace).Descendants("member");
        return Markdown.Table(
            ["option", "meaning", "default"],
            from option in type.GetProperties()
            orderby option.MetadataToken
            let docs = members.Single(member => member.Attribute("name")!.Value == $"P:{type.FullName}.{option.Name}")
            let summary = string.Concat(docs.Element("summary")!.Nodes().Select(TextOf))
            select new[] { $"`{option.Name}`", summary, Markdown.Value(option.Name, option.GetValue(defaults)) });

        string TextOf(XNode node) => node switch
        {
            XElement link when link.Attribute("cref") is { } target => $"`{ShortName(target.Value, type)}`",
            XElement code => $"`{code.Value}`",
            _ => Markdown.Text(((XText)node).Value),
        };
    }

    /// <summary>Turns <c>M:Synod.SynodNode.StartAsync(...)</c> into <c>SynodNode.StartAsync</c>.</summary>
    private static string ShortName(string reference, Type options)
    {
        var names = reference.Split('(', '`')[0].Split('.');
        return reference.StartsWith('T') || names[^2] == options.Name ? names[^1] : $"{names[^2]}.{names[^1]}";
    }
}
