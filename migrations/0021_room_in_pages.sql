-- Room for the next version of a row in its own page. In a full page, as an import leaves them, a put moves the row: it then writes three
-- indexes, and after a checkpoint five whole pages to the log instead of one. Only new pages are affected; neither readers nor writers wait.
alter table cells set (fillfactor = 90);
