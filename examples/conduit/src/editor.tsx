import { useMutation, useQuery } from '@apollo/client/react';
import { useState } from 'react';
import {
  ArticleDocument,
  EditArticleDocument,
  PublishArticleDocument,
  type ArticleQuery,
} from './api.generated.ts';
import { confirmed, Field, Form, type Inputs } from './form.tsx';
import { NotFound, Placeholder } from './parts.tsx';
import { go, paths } from './routes.ts';
import type { Me } from './session.ts';

export function NewArticle() {
  const [publish, result] = useMutation(PublishArticleDocument, confirmed);
  const [title, setTitle] = useState('');
  const [typedSlug, setSlug] = useState<string>();
  const slug = typedSlug ?? toSlug(title);
  async function submit({ text }: Inputs) {
    const content = { title: text('title'), description: text('description'), body: text('body') };
    await publish({ variables: { input: { slug, ...content, tags: toTags(text('tags')) } } });
    go(paths.article(slug));
  }
  return (
    <div className="narrow">
      <h1>New article</h1>
      <Form button="Publish" result={result} onSubmit={submit}>
        <Field name="title" label="Title" onChange={(event) => setTitle(event.target.value)} />
        <Field
          name="slug"
          label="Address"
          hint="The end of the article's link. You cannot change it later."
          value={slug}
          onChange={(event) => setSlug(event.target.value)}
        />
        <ContentFields />
      </Form>
    </div>
  );
}

export function EditArticle({ slug, me }: { slug: string; me: Me }) {
  const query = useQuery(ArticleDocument, { variables: { slug, me: me.id } });
  const [edit, result] = useMutation(EditArticleDocument, confirmed);
  if (!query.data) return <Placeholder query={query} />;
  const article = query.data.articleBySlug;
  if (!article) return <NotFound what="article" />;
  const submit = async ({ edited }: Inputs) => {
    const tags = edited('tags');
    const input = {
      title: edited('title'),
      description: edited('description'),
      body: edited('body'),
      tags: tags === undefined ? undefined : toTags(tags),
    };
    await edit({ variables: { id: article.id, input } });
    go(paths.article(slug));
  };
  return (
    <div className="narrow">
      <h1>Edit article</h1>
      <Form button="Save changes" result={result} onSubmit={submit}>
        <Field name="title" label="Title" defaultValue={article.title} />
        <ContentFields article={article} />
      </Form>
    </div>
  );
}

function ContentFields({ article }: { article?: ArticleQuery['articleBySlug'] }) {
  return (
    <>
      <Field name="description" label="Summary" defaultValue={article?.description} />
      <Field name="body" label="Text" rows={12} defaultValue={article?.body} />
      <Field
        name="tags"
        label="Tags"
        hint="Up to 10 words."
        defaultValue={article?.tags.join(' ')}
      />
    </>
  );
}

function toTags(text: string): string[] {
  return [...new Set(text.toLowerCase().match(/[^\s,]+/g))];
}

/** Suggests an address: "Café notes!" becomes "cafe-notes". */
function toSlug(title: string): string {
  const plain = title.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
  return plain.match(/[a-z0-9]+/g)?.join('-') ?? '';
}
