ARG BASE
FROM $BASE
COPY . /app/
CMD ["gunicorn", "--bind", ":8000", "--threads", "4", "app:app"]
